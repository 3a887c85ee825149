package capacity

// Ledger is the part of an account that belongs to one owner, such as an actor. It is safe for concurrent
// use, so that it can be closed beside an owner that hangs. A nil Ledger counts nothing.
type Ledger struct {
	account *Account
	amounts map[holder]Amount // guarded by the account; nil once the ledger is closed
}

type holder struct {
	resource Resource
	user     string
}

// Open returns an empty ledger.
func (a *Account) Open() *Ledger {
	if a == nil {
		return nil
	}
	return &Ledger{account: a, amounts: map[holder]Amount{}}
}

// Add changes what a user has of a resource. It does nothing after Close.
func (l *Ledger) Add(r Resource, user string, change Amount) {
	if l == nil || change == (Amount{}) {
		return
	}
	l.account.mu.Lock()
	defer l.account.mu.Unlock()
	if l.amounts != nil {
		addTo(l.amounts, holder{r, user}, change)
		l.account.add(holder{r, user}, change)
	}
}

// Close takes all that the ledger has out of the account. It is idempotent.
func (l *Ledger) Close() {
	if l == nil {
		return
	}
	l.account.mu.Lock()
	defer l.account.mu.Unlock()
	for of, amount := range l.amounts {
		l.account.add(of, amount.Negated())
	}
	l.amounts = nil
}

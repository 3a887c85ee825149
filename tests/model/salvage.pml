/*
 * The rules by which a Raft group continues after replicas were salvaged: abstention.go, holes.go and
 * recovery_salvage.go in raftactor/group. run.sh checks them.
 *
 * There are three replicas, of which the last may be a witness. The group may begin with one voter and two
 * learners, and promote both. Up to two replicas are damaged. Plain Raft is taken for correct, so an election
 * is one step and there is one leader at a time. Timers are left out: whatever is allowed may happen.
 *
 * It checks that
 *
 *   1. entries with the same term and index have the same data,
 *   2. an acknowledged entry survives while a majority of undamaged replicas has it,
 *   3. any other loss is reported before a leader serves.
 *
 * The second check fails if salvaged replicas count too. Once an operator has given up the entries of the last
 * term, the newest log may be that of a deposed leader, and nobody can tell. That loss is reported.
 *
 * Each of these definitions puts a wrong rule in, for which spin has to find a violation:
 *
 *   TRUSTS_MEMBERSHIP   a replica whose damaged log names no other voter leads
 *   TRUSTS_WITNESS      a witness votes, although it and another replica have lost their ends
 *   TRUSTS_FORGOTTEN    so does a replica that has lost every trace of the group
 *   TRUSTS_LEARNER      so does one that has lost its promotion
 *   FILLS_IN_PLACE      giving up an entry puts a filler with its term and index into the log
 */

#define REPLICAS 3
#define ENTRIES 4
#define TERMS 3
#define DAMAGES 2
#define NOBODY REPLICAS

/* An entry is its term and its kind. The end of a log is the term and the index of its last entry. */
#define RECORD 0
#define PROMOTION 1
#define FILLER 2
#define entryOf(t, kind) ((t) * 4 + (kind))
#define termOf(entry) ((entry) / 4)
#define at(r, index) logs[(r) * ENTRIES + (index)]
#define endOf(r) (length[r] == 0 -> 0 : termOf(at(r, length[r] - 1)) * 8 + length[r])
#define UNBOUNDED 255

byte logs[REPLICAS * ENTRIES], length[REPLICAS];
bool abstains[REPLICAS], isGivenUp[REPLICAS], isRewritten[REPLICAS], isForgotten[REPLICAS];
byte floor[REPLICAS], ceiling[REPLICAS]; /* of the remnant, while the replica abstains */

bool hasWitness, beginsAlone, isReported, isReplaced;
byte leader = NOBODY, term, damages;
byte acknowledged[ENTRIES], acknowledgedLength;

hidden byte k, other, votes;

#define isWitness(r) (hasWitness && (r) == 2)
#define isPromotion(r, index) (at(r, index) % 4 == PROMOTION)
#define hasThreeVoters(r) \
	(!beginsAlone || isPromotion(r, 0) || isPromotion(r, 1) || isPromotion(r, 2) || isPromotion(r, 3))
#define mayCampaign(r) (!isWitness(r) && (hasThreeVoters(r) || (r) == 0))
#define isMajority(a, b, c) ((a) + (b) + (c) >= 2)
#define holds(r, index, entry) (length[r] > (index) && at(r, index) == (entry))
#define isIntact(r, index) (!isWitness(r) && !abstains[r] && holds(r, index, acknowledged[index]))

#define isOpenEnded(r) (abstains[r] && ceiling[r] == UNBOUNDED)
#define floorOf(r) (abstains[r] && floor[r] > endOf(r) -> floor[r] : endOf(r))
#define ceilingOf(r) (abstains[r] -> ceiling[r] : endOf(r))
#define openMajority isMajority(isOpenEnded(0), isOpenEnded(1), isOpenEnded(2))

#if defined(TRUSTS_WITNESS)
#define isExcused(r) isWitness(r)
#elif defined(TRUSTS_FORGOTTEN)
#define isExcused(r) isForgotten[r]
#elif defined(TRUSTS_LEARNER)
#define isExcused(r) (!hasThreeVoters(r))
#else
#define isExcused(r) false
#endif

/* A replica that knows of one voter hears nothing from the other learner, and takes it for open-ended. */
#define isInOpenEndedQuorum(r) (isOpenEnded(r) && !isExcused(r) && (hasThreeVoters(r) -> openMajority : true))
#define shows(r, end) (!isRewritten[r] && floorOf(r) <= (end))
#define isNewestLog(r, end) \
	(shows(r, end) && shows(0, end) && (!hasThreeVoters(r) || shows(1, end) && shows(2, end)))
#define supports(r, end) (!isRewritten[r] && \
	(ceilingOf(r) <= (end) || abstains[r] && isNewestLog(r, end) && !isInOpenEndedQuorum(r)))

inline truncate(r, to) {
	for (k : 0 .. ENTRIES - 1) { at(r, k) = (k < to -> at(r, k) : 0) }
	length[r] = to
}

inline copy(to, from) {
	for (k : 0 .. ENTRIES - 1) { at(to, k) = at(from, k) }
	length[to] = length[from]
}

inline endAbstention(r) {
	abstains[r] = false; isGivenUp[r] = false; isRewritten[r] = false; isForgotten[r] = false;
	floor[r] = 0; ceiling[r] = 0
}

inline checkMatching() {
	for (k : 0 .. ENTRIES - 1) {
		for (other : 0 .. REPLICAS - 1) {
			assert(termOf(at(other, k)) != termOf(at((other + 1) % REPLICAS, k)) ||
				at(other, k) == at((other + 1) % REPLICAS, k))
		}
	}
}

inline checkSurvivors(r) {
	for (k : 0 .. ENTRIES - 1) {
		if
		:: k < acknowledgedLength && !holds(r, k, acknowledged[k]) ->
			assert(!isMajority(isIntact(0, k), isIntact(1, k), isIntact(2, k)));
			assert(isReported)
		:: else
		fi
	}
}

inline maybeCommit() {
	votes = 0;
	for (other : 0 .. REPLICAS - 1) { votes = votes + (endOf(other) == endOf(leader)) }
	if
	:: termOf(at(leader, length[leader] - 1)) == term && (votes >= 2 || !hasThreeVoters(leader)) ->
		for (k : 0 .. ENTRIES - 1) { acknowledged[k] = at(leader, k) }
		acknowledgedLength = length[leader]
	:: else
	fi
}

inline append(kind) {
	at(leader, length[leader]) = entryOf(term, kind);
	length[leader]++;
	endAbstention(leader);
	maybeCommit()
}

/* The term that a salvaged replica skips to deposes the leader. */
inline damage(r, kept, isEndKnown) {
	floor[r] = (isEndKnown -> floorOf(r) : 0);
	ceiling[r] = (isEndKnown -> ceilingOf(r) : UNBOUNDED);
	truncate(r, kept);
	abstains[r] = true; isGivenUp[r] = false; leader = NOBODY; damages++;
	if
	:: r == 0 && !hasThreeVoters(r) ->
#ifdef TRUSTS_MEMBERSHIP
		endAbstention(r); isReported = true /* The salvage prints the loss. */
#else
		isRewritten[r] = true; floor[r] = 0; ceiling[r] = UNBOUNDED
#endif
	:: else
	fi
}

#define noNewerLog(end) (endOf(0) <= (end) && endOf(1) <= (end) && (hasWitness || endOf(2) <= (end)))
#define noNewerFloor(end) (floorOf(0) <= (end) && floorOf(1) <= (end) && (hasWitness || floorOf(2) <= (end)))
#define has(r, end) (ceilingOf(r) <= (end))
#define anyThreeVoters (hasThreeVoters(0) || hasThreeVoters(1) || hasThreeVoters(2))
#define isLossless(end) ((!hasWitness || endOf(2) <= (end)) && \
	(anyThreeVoters -> isMajority(has(0, end), has(1, end), has(2, end)) : has(0, end)))
#define isPermitted(r) (isGivenUp[r] || isRewritten[r])

proctype replica(byte self) {
	byte kept;
	do
	:: d_step { /* an election */
		mayCampaign(self) && term < TERMS && length[self] < ENTRIES && supports(self, endOf(self)) &&
		(!hasThreeVoters(self) ||
			supports((self + 1) % REPLICAS, endOf(self)) || supports((self + 2) % REPLICAS, endOf(self))) ->
		checkSurvivors(self);
		leader = self; term++; append(RECORD)
	}
	:: d_step { leader == self && length[self] < ENTRIES -> append(RECORD) }
	:: d_step { leader == self && length[self] < ENTRIES && !hasThreeVoters(self) -> append(PROMOTION) }
	:: d_step { /* replication; a rewritten replica is replaced by an empty one first */
		leader != NOBODY && leader != self ->
		checkMatching(); copy(self, leader); endAbstention(self); maybeCommit()
	}
	:: atomic {
		damages < DAMAGES && length[self] > 0 ->
		select (kept : 0 .. ENTRIES - 1);
		kept = (kept < length[self] -> kept : 0);
		if
		:: d_step { damage(self, kept, true) }
		:: d_step { damage(self, kept, false) }
		:: d_step { damage(self, 0, false); isForgotten[self] = true }
		fi;
		kept = 0
	}
	:: d_step { /* an offer from the next replica, or from the one after it */
		leader == NOBODY && mayCampaign(self) && !isRewritten[self] && abstains[self] ->
		for (other : 0 .. REPLICAS - 1) {
			if
			:: !isWitness(other) && !isRewritten[other] && endOf(other) > endOf(self) -> copy(self, other); break
			:: else
			fi
		}
		skip
	}
	:: d_step { /* storage salvage --give-up */
		!isWitness(self) && abstains[self] && floorOf(self) > endOf(self) ->
#ifdef FILLS_IN_PLACE
		if
		:: ceiling[self] / 8 == endOf(self) / 8 ->
			at(self, length[self]) = entryOf(endOf(self) / 8, FILLER); length[self]++; checkMatching()
		:: else
		fi
#else
		isGivenUp[self] = true
#endif
	}
	:: d_step { /* PlanRecovery chooses this replica to seed a new group, which is correct Raft from then on. */
		!isWitness(self) && (abstains[0] || abstains[1] || abstains[2]) && leader == NOBODY &&
		noNewerLog(endOf(self)) &&
		(isLossless(endOf(self)) || isPermitted(0) || isPermitted(1) || isPermitted(2) ||
			openMajority && noNewerFloor(endOf(self))) ->
		isReported = isReported || !isLossless(endOf(self));
		checkSurvivors(self);
		isReplaced = true
	} -> break
	od unless { isReplaced }
}

init {
	atomic {
#if defined(TRUSTS_MEMBERSHIP) || defined(TRUSTS_LEARNER)
		beginsAlone = true;
#elif defined(TRUSTS_WITNESS)
		hasWitness = true;
#else
		if
		:: skip
		:: hasWitness = true
		:: beginsAlone = true
		fi;
#endif
		run replica(0); run replica(1); run replica(2)
	}
}

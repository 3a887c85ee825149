package kerberos

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"
)

const (
	// noSecurityLayer is the only layer that Kafka's protocol has room for (RFC 4752, section 3.3).
	noSecurityLayer = 1
	// The checksum of an authenticator has the flags of the context at this offset, the lowest byte first (RFC
	// 4121, section 4.1.1).
	contextFlagsOffset = 20
)

// exchange implements login.KerberosExchange.
type exchange struct {
	*acceptor
	next func(message []byte) (reply []byte, err error) // nil once the client has authenticated

	principal, user string
	until           time.Time

	key       types.EncryptionKey // of the wrap tokens
	wrapFlags byte
	sequence  int64
}

// Step implements login.KerberosExchange.
func (x *exchange) Step(message []byte) (reply []byte, done bool, err error) {
	err = safely(func() (err error) {
		reply, err = x.next(message)
		return err
	})
	if err != nil && x.principal != "" {
		err = fmt.Errorf("the principal %.200q: %w", x.principal, err)
	}
	return reply, x.next == nil, err
}

// User implements login.KerberosExchange.
func (x *exchange) User() string { return x.user }

// Validity implements login.KerberosExchange.
func (x *exchange) Validity() (time.Time, error) {
	if err := x.taken(x.user); err != nil {
		return x.until, fmt.Errorf("the user %.100q of the principal %.200q %w", x.user, x.principal, err)
	}
	return x.until, nil
}

// accept takes the AP-REQ (RFC 4120, section 3.2.3).
func (x *exchange) accept(message []byte) ([]byte, error) {
	var token spnego.KRB5Token
	if token.Unmarshal(message) != nil || !token.IsAPReq() {
		return nil, errors.New("the first message of GSSAPI is no Kerberos AP-REQ")
	}
	request, now := &token.APReq, time.Now()
	if err := x.checkTicket(&request.Ticket, now); err != nil {
		return nil, err
	}
	ticket, proof := &request.Ticket.DecryptedEncPart, &request.Authenticator
	if request.DecryptAuthenticator(ticket.Key) != nil {
		return nil, errors.New("its authenticator was not made with the key of its ticket")
	}
	x.key, x.sequence, x.wrapFlags = ticket.Key, proof.SeqNumber, gssapi.MICTokenFlagSentByAcceptor
	if proof.SubKey.KeyType != 0 {
		x.key = proof.SubKey
	}
	made := proof.CTime.Add(time.Duration(proof.Cusec) * time.Microsecond)
	switch skew := now.Sub(made).Abs(); {
	case !proof.CName.Equal(ticket.CName) || proof.CRealm != ticket.CRealm:
		return nil, errors.New("its authenticator names somebody else")
	case !isAES(ticket.Key) || !isAES(x.key):
		return nil, errors.New("its session key is no AES key")
	case proof.Cksum.CksumType != chksumtype.GSSAPI || len(proof.Cksum.Checksum) < contextFlagsOffset+4:
		return nil, errors.New("its authenticator is not for GSSAPI")
	case skew > x.settings.ClockSkew:
		return nil, fmt.Errorf("its clock differs by %s, more than kerberos.clock_skew", skew.Round(time.Second))
	}
	// The options of the AP-REQ have this flag too, but anybody on the way can change those.
	isMutual := proof.Cksum.Checksum[contextFlagsOffset]&gssapi.ContextFlagMutual != 0
	err := x.replays.add(request.EncryptedAuthenticator.Cipher, x.principal, made, now, isMutual)
	if err != nil {
		return nil, err
	}
	if isMutual {
		return x.prove(ticket.Key, proof)
	}
	return x.offerLayers(nil)
}

// checkTicket decrypts a ticket, and finds its user. Like Kafka, it ignores the addresses in it.
func (x *exchange) checkTicket(sealed *messages.Ticket, now time.Time) (err error) {
	keys := x.current.Load()
	if sealed.DecryptEncPart(keys.keytab, nil) != nil {
		return fmt.Errorf("the keytab has no AES key that opens a ticket for %.200q with key version %d and "+
			"encryption type %d", principalName(sealed.SName.NameString, sealed.Realm), sealed.EncPart.KVNO,
			sealed.EncPart.EType)
	}
	ticket, skew := &sealed.DecryptedEncPart, x.settings.ClockSkew
	// A client re-authenticates shortly before its session ends. Without the skew, it would do so again and
	// again with the same ticket, which it still takes for valid.
	x.principal, x.until = principalName(ticket.CName.NameString, ticket.CRealm), ticket.EndTime.Add(skew)
	if x.user, err = x.rules.User(ticket.CName.NameString, ticket.CRealm, keys.realm); err != nil {
		return fmt.Errorf("it %w; see kerberos.principal_rules and kerberos.realm", err)
	}
	switch {
	case !now.Before(x.until):
		return errors.New("its ticket has expired")
	case ticket.StartTime.After(now.Add(skew)) || types.IsFlagSet(&ticket.Flags, flags.Invalid):
		return errors.New("its ticket is not yet valid")
	case len(ticket.Transited.Contents) > 0 && !types.IsFlagSet(&ticket.Flags, flags.TransitedPolicyChecked):
		return errors.New("its ticket has come through realms that the KDC has not checked")
	case ticket.CName.NameString[0] == "WELLKNOWN":
		return errors.New("its ticket is anonymous") // RFC 8062
	}
	return nil
}

// prove returns the AP-REP. Its new key ties the client's last message to this exchange.
func (x *exchange) prove(sessionKey types.EncryptionKey, proof *types.Authenticator) ([]byte, error) {
	x.key.KeyValue = make([]byte, len(x.key.KeyValue))
	rand.Read(x.key.KeyValue)
	x.next, x.sequence = x.offerLayers, 1 // The key is new, so the sequence may begin anywhere.
	x.wrapFlags |= gssapi.MICTokenFlagAcceptorSubkey
	part := mustMarshal(asnAppTag.EncAPRepPart, messages.EncAPRepPart{
		CTime: proof.CTime, Cusec: proof.Cusec, Subkey: x.key, SequenceNumber: x.sequence,
	})
	sealed, err := crypto.GetEncryptedData(part, sessionKey, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, err
	}
	reply := messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: sealed}
	mechanism, err := asn1.Marshal(gssapi.OIDKRB5.OID())
	tokenID := []byte{2, 0} // RFC 4121, section 4.1
	return asn1tools.AddASNAppTag(slices.Concat(mechanism, tokenID, mustMarshal(asnAppTag.APREP, reply)), 0), err
}

func mustMarshal(tag int, value any) []byte {
	encoded, err := asn1.Marshal(value)
	if err != nil {
		panic("BUG: a Kerberos message cannot be encoded: " + err.Error())
	}
	return asn1tools.AddASNAppTag(encoded, tag)
}

// offerLayers returns the wrap token with the security layers. The message before it carries nothing.
func (x *exchange) offerLayers([]byte) ([]byte, error) {
	token := gssapi.WrapToken{
		Flags: x.wrapFlags, SndSeqNum: uint64(uint32(x.sequence)), Payload: []byte{noSecurityLayer, 0, 0, 0},
	}
	if err := token.SetCheckSum(x.key, keyusage.GSSAPI_ACCEPTOR_SEAL); err != nil {
		return nil, err
	}
	x.next, token.EC = x.finish, uint16(len(token.CheckSum))
	return token.Marshal()
}

// finish takes the client's choice of a layer. Like Kafka, it ignores the authorization id that follows,
// which clients fill in different ways: a client is always the owner of its ticket.
func (x *exchange) finish(message []byte) ([]byte, error) {
	var token gssapi.WrapToken
	if len(message) > gssapi.HdrLen { // Windows and Heimdal rotate the body (RFC 4121, section 4.2.5).
		header, body := message[:gssapi.HdrLen], message[gssapi.HdrLen:]
		rotation := int(binary.BigEndian.Uint16(header[6:])) % len(body)
		message = slices.Concat(header, body[rotation:], body[:rotation])
	}
	if token.Unmarshal(message, false) != nil {
		return nil, errors.New("its last message is no wrap token")
	}
	if isValid, _ := token.Verify(x.key, keyusage.GSSAPI_INITIATOR_SEAL); !isValid { // The error has checksums.
		return nil, errors.New("its last message was not made with the key of this exchange")
	}
	if len(token.Payload) < 4 || token.Payload[0] != noSecurityLayer {
		return nil, errors.New("it asks for a security layer; use TLS for that")
	}
	x.next = nil
	return []byte{}, nil
}

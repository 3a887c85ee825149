package connection

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/protocol"
)

// handshake learns the API versions of the broker and authenticates.
func (c *conn) handshake() (err error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "chronik-actors", "1"
	versions, err := roundTrip[*kmsg.ApiVersionsResponse](c, request)
	if err == nil && versions.ErrorCode == int16(protocol.UnsupportedVersion) { // Kafka before 2.4
		call := kafkaclient.Call{Request: kmsg.NewPtrApiVersionsRequest(), Highest: 2}
		versions, err = exchangeOwn[*kmsg.ApiVersionsResponse](c, call)
	}
	if c.versions = versions; err != nil {
		return err
	}
	if err := kafkaclient.ErrorOf(c.versions.ErrorCode, nil); err != nil || c.endpoint.SASL == nil {
		return err
	}
	return c.authenticate()
}

// setVersion chooses the highest version of a request that both sides support.
func (c *conn) setVersion(call *kafkaclient.Call) error {
	request := call.Request
	lowest, highest := call.Versions()
	if c.versions == nil {
		request.SetVersion(highest)
		return nil
	}
	if init, is := request.(*kmsg.InitProducerIDRequest); is && init.TransactionalID != nil {
		if err := c.checkTransactionVersion(); err != nil {
			return err
		}
	}
	for _, api := range c.versions.ApiKeys {
		if api.ApiKey == request.Key() && api.MaxVersion >= lowest && api.MinVersion <= highest {
			request.SetVersion(min(highest, api.MaxVersion))
			return nil
		}
	}
	return protocol.Errorf(protocol.UnsupportedVersion, "the broker does not support %s in versions %d to %d",
		kmsg.NameForKey(request.Key()), lowest, highest)
}

func (c *conn) checkTransactionVersion() error {
	for _, feature := range c.versions.FinalizedFeatures {
		if feature.Name == "transaction.version" && feature.MaxVersionLevel >= 2 {
			return nil
		}
	}
	return protocol.Errorf(protocol.UnsupportedVersion, "the cluster needs the feature transaction.version=2")
}

// authenticate performs the SASL exchange, at the start and again before the session expires (KIP-368).
func (c *conn) authenticate() error {
	mechanism := c.endpoint.SASL
	request := &kmsg.SASLHandshakeRequest{Mechanism: mechanism.Name()}
	offer, err := roundTrip[*kmsg.SASLHandshakeResponse](c, request)
	if err != nil {
		return err
	}
	if offer.ErrorCode != 0 {
		return protocol.Errorf(protocol.Code(offer.ErrorCode), "the listener offers %v, and not %s",
			offer.SupportedMechanisms, mechanism.Name())
	}
	ctx, cancel := context.WithTimeout(c.ctx, kafkaclient.RequestTimeout)
	defer cancel()
	session, message, err := mechanism.Authenticate(ctx, c.peer)
	for done := false; err == nil && (!done || len(message) > 0); {
		var challenge []byte
		if challenge, err = c.saslStep(message); err != nil || done {
			break
		}
		done, message, err = session.Challenge(challenge)
	}
	if err != nil {
		return fmt.Errorf("authenticate with %s: %w", mechanism.Name(), err)
	}
	return nil
}

func (c *conn) saslStep(message []byte) (challenge []byte, err error) {
	request := &kmsg.SASLAuthenticateRequest{SASLAuthBytes: message}
	response, err := roundTrip[*kmsg.SASLAuthenticateResponse](c, request)
	if err != nil {
		return nil, err
	}
	c.sessionEnd = time.Time{}
	if lifetime := time.Duration(response.SessionLifetimeMillis) * time.Millisecond; lifetime > 0 {
		c.sessionEnd = time.Now().Add(lifetime - lifetime/5)
	}
	return response.SASLAuthBytes, kafkaclient.ErrorOf(response.ErrorCode, response.ErrorMessage)
}

// roundTrip writes a request of the connection itself, and waits for the response.
func roundTrip[R kmsg.Response](c *conn, request kmsg.Request) (R, error) {
	return exchangeOwn[R](c, kafkaclient.Call{Request: request})
}

func exchangeOwn[R kmsg.Response](c *conn, call kafkaclient.Call) (none R, err error) {
	if err := c.setVersion(&call); err != nil {
		return none, err
	}
	call.Timeout = kafkaclient.RequestTimeout
	responses := make(chan kmsg.Response, 1)
	err = c.write(&exchange{Call: call, done: func(response kmsg.Response, _ error) { responses <- response }})
	if err != nil {
		return none, err
	}
	select {
	case response := <-responses:
		return response.(R), nil
	case <-c.ctx.Done():
		return none, c.ctx.Err()
	}
}

package login

import (
	"context"
	"errors"

	"github.com/go-jose/go-jose/v4/jwt"
)

// unknownKeyError says that a jwksCache has no usable key for a token. Newer keys may include one.
type unknownKeyError struct {
	id   string
	keys *jwksCache
}

func (e *unknownKeyError) Error() string {
	for _, key := range e.keys.newest().dropped {
		if key.id == e.id {
			return "a token whose key " + quoted(e.id) + " was dropped because " + key.reason
		}
	}
	return "a token whose key the issuer does not have, " + quoted(e.id)
}

// verify returns nil if one of the present keys has signed the token, and then decodes its claims into each
// of the destinations.
func (k *jwksCache) verify(token *jwt.JSONWebToken, destinations ...any) error {
	header := token.Headers[0]
	candidates := k.newest().candidates(header.KeyID, header.Algorithm)
	if len(candidates) == 0 {
		return &unknownKeyError{id: header.KeyID, keys: k}
	}
	for _, key := range candidates {
		if token.Claims(key.public, destinations...) == nil {
			return nil
		}
	}
	return invalid("a token whose signature is wrong")
}

// retryWithNewKeys runs check. If that fails for an unknown key, it waits until the issuer's keys have been
// read again, and runs check once more.
func retryWithNewKeys(ctx context.Context, check func() error) error {
	err := check()
	unknown, ok := errors.AsType[*unknownKeyError](err)
	if !ok {
		return err
	}
	if err := unknown.keys.await(ctx); err != nil {
		return busy("the key of a token is unknown, and there are no newer ones: " + err.Error())
	}
	if err = check(); errors.As(err, &unknown) {
		return invalid("%v", err)
	}
	return err
}

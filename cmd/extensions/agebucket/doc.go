// Package agebucket encrypts the objects of a bucket in the format of age (age-encryption.org/v1). It fills
// archive.Encrypt.
//
// Objects are encrypted to an identity of the bucket. The keyring has all identities, and is encrypted to
// each of the operator's keys. So a change of keys rewrites only the keyring.
//
//	age-keyring/<generation>.a, .b              two copies of the keyring; each change is a new generation
//	age-keyring/node-<owner>-<node id>-<key>    empty; that node has that key
//
// A keyring is one line, "<crc32c of all that follows> <head as JSON>", and an age file with the keyring as
// JSON. The checksum needs no key, so damage is told from a wrong key. Each node has a third copy on its
// disk.
//
// An object is an age file with two stanzas: X25519 for the identity, and "chronik 1", whose body is
//
//	8 bytes   the id of the identity
//	8 bytes   the size of the plain content
//	4 bytes   the CRC-32C of these two
//	32 bytes  an HMAC-SHA256, with the identity as its key, of these three, the file key and the object's name
//
// # Somebody who can write to the bucket
//
// Anybody can encrypt to an age recipient, so decryption alone proves nothing about the sender.
//
//	attempt                            what stops it
//	plant or swap an object            the HMAC covers the name and the file key
//	put a plain object in its place    only those that the keyring lists are read as plain
//	plant a keyring                    it must have a proof that only the holder of a key can compute
//	the same with a retired key        it must have the newest identity that the node knows
//	bring an old keyring back          the node keeps its own, and writes that to the bucket again
//	remove the keyring and the fence   a node with keys writes nothing plain, and reads a plain prefix only
//	                                   with remote.age_accept_plain, as its owner, and without a copy
//
// Objects can still be removed, so a new cluster can be shown an earlier state of the whole prefix.
//
// Only the commands and tests import the package.
//
// This package is not part of the supported API.
package agebucket

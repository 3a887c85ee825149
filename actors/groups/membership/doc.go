// Package membership is what members of groups with epochs have in common, whatever they are given (KIP-848,
// KIP-932, KIP-1071): their way to the target assignment, their deadlines, and the words by which they are
// refused. Packages consumer and streams have the table of that way.
//
// It is pure and holds no group. Imported by the packages of the groups with epochs.
package membership

// Package settingtags reads the tags of config.Config for the packages that derive something from them. Each
// fact about a setting is declared once, in a tag of its field.
//
// Package config reads toml, scope, is, default, env, flag, help and these:
//
//	range      MIN..MAX and further accepted values, such as "1KiB..,0,unlimited". A bound is a value, the key
//	           of another setting, or nodes. Without MAX, the type of the field is the limit.
//	zero       "default" if validation replaces 0 by the default
//
// Package kafkaconfig, the broker and the conversion of Kafka's files read:
//
//	kafka      the name of the broker config, whose suffix is the unit of a duration. An option may follow a
//	           comma: Kafka's type if it is not the field's, or inverted if the config says the opposite.
//	kafka_doc  the documentation in DescribeConfigs, if it is not the help text
//	property   the properties that the conversion reads, the preferred one first, if they are not the broker
//	           config and its synonyms; "-" for none
//
// Package policy reads these of the settings of cluster scope that a node can inherit:
//
//	stricter   the value that deletes less and allows less: higher, lower, the intersection or the union of
//	           sets, or a list of values from the strictest on. With none, the files have to agree.
//	separator  the separator of the elements, if the value is a set
//	guards     "true" if the value protects data or access, and so never falls back to a weaker default
//	keeps_all  the value with which nothing is deleted; a century where the range does not allow unlimited
//	under      the switch without which the setting has no effect
//	grows      "true" if the default depends on the number of nodes
//
// This package is not part of the supported API.
package settingtags

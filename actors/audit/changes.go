package audit

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// mutatingAPIs are the APIs that change the cluster. Routine requests for a client's own group membership,
// offsets and transactions are not audited as changes.
var mutatingAPIs = []kmsg.Key{
	kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.DeleteRecords, kmsg.CreateACLs, kmsg.DeleteACLs,
	kmsg.AlterConfigs, kmsg.AlterReplicaLogDirs, kmsg.CreatePartitions, kmsg.CreateDelegationToken,
	kmsg.RenewDelegationToken, kmsg.ExpireDelegationToken, kmsg.DeleteGroups, kmsg.ElectLeaders,
	kmsg.IncrementalAlterConfigs, kmsg.AlterPartitionAssignments, kmsg.OffsetDelete, kmsg.AlterClientQuotas,
	kmsg.AlterUserSCRAMCredentials, kmsg.UpdateFeatures, kmsg.UnregisterBroker, kmsg.WriteTxnMarkers,
}

// IsChange reports whether requests of an API change the cluster.
func IsChange(key int16) bool { return slices.Contains(mutatingAPIs, kmsg.Key(key)) }

// IsAbort reports whether a request is an operator's abort of a transaction. That is a change, though other
// requests of its API are routine.
func IsAbort(request kmsg.Request) (found bool) {
	if r, is := request.(*kmsg.InitProducerIDRequest); is && r.TransactionalID != nil {
		_, found = admintag.FindAbort(&r.UnknownTags)
	}
	return found
}

// Change is what a request has done to resources that share an outcome.
type Change struct {
	Outcome   protocol.Code
	Resources []string
}

// changes gathers what one request has done.
type changes []Change

// add notes the outcome for a resource. Authorization failures are skipped, since they are separate events.
func (c *changes) add(code int16, resource string) {
	outcome := protocol.Code(code)
	switch outcome {
	case protocol.TopicAuthorizationFailed, protocol.GroupAuthorizationFailed,
		protocol.ClusterAuthorizationFailed, protocol.TransactionalIDAuthorizationFailed:
		return
	}
	i := slices.IndexFunc(*c, func(one Change) bool { return one.Outcome == outcome })
	if i < 0 {
		*c, i = append(*c, Change{Outcome: outcome}), len(*c)
	}
	(*c)[i].Resources = append((*c)[i].Resources, resource)
}

func topicName(name string) string { return "TOPIC:" + name }

func partitionName(topic string, partition int32) string {
	return topicName(topic) + "-" + strconv.Itoa(int(partition))
}

// Changes returns one Change for each error code in the response to a request for which IsChange or IsAbort
// is true. It returns nil for a validate-only request, and never reads secrets from the request.
func Changes(request kmsg.Request, response kmsg.Response) []Change {
	var c changes
	switch r := response.(type) {
	case *kmsg.CreateTopicsResponse:
		if request.(*kmsg.CreateTopicsRequest).ValidateOnly {
			return nil
		}
		for _, one := range r.Topics {
			c.add(one.ErrorCode, topicName(one.Topic))
		}
	case *kmsg.DeleteTopicsResponse:
		validates := admintag.ValidatedDeletion(request.(*kmsg.DeleteTopicsRequest), 0) != nil
		for _, one := range r.Topics {
			if validates && one.ErrorCode == 0 { // No deletion follows a refusal, so that is the attempt.
				continue
			}
			name := image.TopicID(one.TopicID).String()
			if one.Topic != nil {
				name = *one.Topic
			}
			c.add(one.ErrorCode, topicName(name))
		}
	case *kmsg.CreatePartitionsResponse:
		if request.(*kmsg.CreatePartitionsRequest).ValidateOnly {
			return nil
		}
		for _, one := range r.Topics {
			c.add(one.ErrorCode, topicName(one.Topic))
		}
	case *kmsg.DeleteGroupsResponse:
		for _, one := range r.Groups {
			c.add(one.ErrorCode, "GROUP:"+one.Group)
		}
	case *kmsg.AlterUserSCRAMCredentialsResponse:
		for _, one := range r.Results {
			c.add(one.ErrorCode, "USER:"+one.User)
		}
	case *kmsg.UpdateFeaturesResponse:
		c.addFeatures(request.(*kmsg.UpdateFeaturesRequest), r)
	case *kmsg.UnregisterBrokerResponse:
		broker := request.(*kmsg.UnregisterBrokerRequest).BrokerID
		c.add(r.ErrorCode, "BROKER:"+strconv.Itoa(int(broker)))
	default:
		c.addConfigs(request, response)
		c.addPartitions(request, response)
		c.addSecurity(request, response)
		c.addTransactions(request, response)
	}
	return c
}

func (c *changes) addFeatures(request *kmsg.UpdateFeaturesRequest, r *kmsg.UpdateFeaturesResponse) {
	if request.ValidateOnly {
		return
	}
	for _, one := range request.FeatureUpdates {
		code := r.ErrorCode
		for _, result := range r.Results { // Only versions 0 and 1 have results for each feature.
			if code == 0 && result.Feature == one.Feature {
				code = result.ErrorCode
			}
		}
		c.add(code, "FEATURE:"+one.Feature)
	}
}

// addConfigs notes changes of configs and quotas. Their values are left out: some are secret.
func (c *changes) addConfigs(request kmsg.Request, response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.AlterConfigsResponse:
		if !request.(*kmsg.AlterConfigsRequest).ValidateOnly {
			for _, one := range r.Resources {
				c.add(one.ErrorCode, configsName(one.ResourceType, one.ResourceName))
			}
		}
	case *kmsg.IncrementalAlterConfigsResponse:
		if !request.(*kmsg.IncrementalAlterConfigsRequest).ValidateOnly {
			for _, one := range r.Resources {
				c.add(one.ErrorCode, configsName(one.ResourceType, one.ResourceName))
			}
		}
	case *kmsg.AlterClientQuotasResponse:
		if !request.(*kmsg.AlterClientQuotasRequest).ValidateOnly {
			for _, one := range r.Entries {
				c.add(one.ErrorCode, quotaName(one.Entity))
			}
		}
	}
}

// configsName names a resource that has configs, such as "TOPIC:orders".
func configsName(kind kmsg.ConfigResourceType, name string) string {
	if kind == admintag.TenantResource {
		return "TENANT:" + name
	}
	return kind.String() + ":" + name
}

// quotaName names who a quota is for, such as "QUOTA:user=ann,client-id=<default>".
func quotaName(entity []kmsg.AlterClientQuotasResponseEntryEntity) string {
	name := "QUOTA:"
	for i, one := range entity {
		if i > 0 {
			name += ","
		}
		if name += one.Type + "="; one.Name == nil {
			name += "<default>"
		} else {
			name += *one.Name
		}
	}
	return name
}

// addPartitions notes what was done to single partitions.
func (c *changes) addPartitions(request kmsg.Request, response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.DeleteRecordsResponse:
		for _, topic := range r.Topics {
			for _, one := range topic.Partitions {
				c.add(one.ErrorCode, partitionName(topic.Topic, one.Partition))
			}
		}
	case *kmsg.AlterReplicaLogDirsResponse:
		for _, topic := range r.Topics {
			for _, one := range topic.Partitions {
				c.add(one.ErrorCode, partitionName(topic.Topic, one.Partition))
			}
		}
	case *kmsg.ElectLeadersResponse:
		for _, topic := range r.Topics {
			for _, one := range topic.Partitions {
				c.add(one.ErrorCode, partitionName(topic.Topic, one.Partition))
			}
		}
	case *kmsg.AlterPartitionAssignmentsResponse:
		if r.ErrorCode != 0 {
			c.add(r.ErrorCode, "CLUSTER:kafka-cluster")
		}
		for _, topic := range r.Topics {
			for _, one := range topic.Partitions {
				c.add(one.ErrorCode, partitionName(topic.Topic, one.Partition))
			}
		}
	case *kmsg.OffsetDeleteResponse:
		c.add(r.ErrorCode, "GROUP:"+request.(*kmsg.OffsetDeleteRequest).Group)
	}
}

// addTransactions notes the transactions that an operator has ended.
func (c *changes) addTransactions(request kmsg.Request, response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.InitProducerIDResponse:
		c.add(r.ErrorCode, "TRANSACTIONAL_ID:"+*request.(*kmsg.InitProducerIDRequest).TransactionalID)
	case *kmsg.WriteTxnMarkersResponse:
		for _, marker := range r.Markers {
			for _, topic := range marker.Topics {
				for _, p := range topic.Partitions {
					c.add(p.ErrorCode, fmt.Sprintf("PRODUCER:%d in %s", marker.ProducerID,
						partitionName(topic.Topic, p.Partition)))
				}
			}
		}
	}
}

const tokenName = "DELEGATION_TOKEN:"

// addSecurity notes changes of ACLs and delegation tokens. Renew and expire requests identify a token by its
// HMAC, which is a secret, so their events do not name the token.
func (c *changes) addSecurity(request kmsg.Request, response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.CreateACLsResponse:
		creations := request.(*kmsg.CreateACLsRequest).Creations
		for i, one := range r.Results[:min(len(r.Results), len(creations))] {
			a := &creations[i]
			c.add(one.ErrorCode, aclName(
				a.PermissionType, a.Principal, a.Operation, a.ResourcePatternType, a.ResourceType, a.ResourceName))
		}
	case *kmsg.DeleteACLsResponse:
		for _, filter := range r.Results {
			if filter.ErrorCode != 0 {
				c.add(filter.ErrorCode, "ACL")
			}
			for _, a := range filter.MatchingACLs {
				c.add(a.ErrorCode, aclName(
					a.PermissionType, a.Principal, a.Operation, a.ResourcePatternType, a.ResourceType, a.ResourceName))
			}
		}
	case *kmsg.CreateDelegationTokenResponse:
		c.add(r.ErrorCode, tokenName+r.TokenID+" of "+r.PrincipalType+":"+r.PrincipalName)
	case *kmsg.RenewDelegationTokenResponse:
		c.add(r.ErrorCode, tokenName)
	case *kmsg.ExpireDelegationTokenResponse:
		c.add(r.ErrorCode, tokenName)
	}
}

// aclName describes an ACL, such as "ACL:ALLOW User:ann READ on LITERAL TOPIC:orders".
func aclName(
	permission kmsg.ACLPermissionType, principal string, operation kmsg.ACLOperation,
	pattern kmsg.ACLResourcePatternType, kind kmsg.ACLResourceType, name string,
) string {
	return fmt.Sprintf("ACL:%v %s %v on %v %v:%s", permission, principal, operation, pattern, kind, name)
}

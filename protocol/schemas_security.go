package protocol

import "github.com/twmb/franz-go/pkg/kmsg"

var float64Of = fixed(8)

// accessSchemas are the schemas of requests about users, their tokens and quotas.
var accessSchemas = map[int16]*schema{
	int16(kmsg.CreateDelegationToken): {2, []field{
		nullText.from(3), nullText.from(3), listOf[kmsg.CreateDelegationTokenRequestRenewer](text, text), int64Of,
	}, nil},
	int16(kmsg.RenewDelegationToken):  {2, []field{blob, int64Of}, nil},
	int16(kmsg.ExpireDelegationToken): {2, []field{blob, int64Of}, nil},
	int16(kmsg.DescribeDelegationToken): {2, []field{
		listOf[kmsg.DescribeDelegationTokenRequestOwner](text, text).nullable(0),
	}, nil},
	int16(kmsg.DescribeClientQuotas): {1, []field{
		listOf[kmsg.DescribeClientQuotasRequestComponent](text, int8Of, nullText), boolean,
	}, nil},
	int16(kmsg.AlterClientQuotas): {1, []field{
		listOf[kmsg.AlterClientQuotasRequestEntry](
			listOf[kmsg.AlterClientQuotasRequestEntryEntity](text, nullText),
			listOf[kmsg.AlterClientQuotasRequestEntryOp](text, float64Of, boolean),
		),
		boolean,
	}, nil},
	int16(kmsg.DescribeUserSCRAMCredentials): {0, []field{
		listOf[kmsg.DescribeUserSCRAMCredentialsRequestUser](text).nullable(0),
	}, nil},
	int16(kmsg.AlterUserSCRAMCredentials): {0, []field{
		listOf[kmsg.AlterUserSCRAMCredentialsRequestDeletion](text, int8Of),
		listOf[kmsg.AlterUserSCRAMCredentialsRequestUpsertion](text, int8Of, int32Of, blob, blob),
	}, nil},
}

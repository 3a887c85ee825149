package events

// The kinds of Problems. Those of a node's health equal the values of health.Kind.
const (
	NotReady         Kind = "not-ready"
	NoController     Kind = "no-controller"
	NotJoined        Kind = "not-joined"
	Learner          Kind = "learner"
	Unreachable      Kind = "unreachable"
	NoLeader         Kind = "no-leader"
	UnderReplicated  Kind = "under-replicated"
	OutOfSync        Kind = "out-of-sync"
	OfflineReplicas  Kind = "offline-replicas"
	DiskHangs        Kind = "disk-hangs"
	DiskSlow         Kind = "disk-slow"
	DiskFull         Kind = "disk-full"
	DiskOffline      Kind = "disk-offline"
	ActorHangs       Kind = "actor-hangs"
	ActorFails       Kind = "actor-fails"
	LinkBroken       Kind = "link-broken"
	CutOff           Kind = "cut-off"
	Probation        Kind = "probation"
	Silent           Kind = "silent"
	Blocked          Kind = "blocked"
	MoveStalled      Kind = "move-stalled"
	Damage           Kind = "damage"
	DamagedFile      Kind = "damaged-file"
	Unscrubbed       Kind = "unscrubbed"
	Recopy           Kind = "recopy"
	EntriesLost      Kind = "entries-lost"
	ReplicasDiffer   Kind = "replicas-differ"
	OtherCluster     Kind = "other-cluster"
	CopiedFiles      Kind = "copied-files"
	DataLoss         Kind = "loss"
	Suspended        Kind = "suspended"
	Mirror           Kind = "mirror"
	Bucket           Kind = "bucket"
	IncompleteBackup Kind = "incomplete-backup"
	Restoring        Kind = "restoring"
	Certificate      Kind = "certificate"
	Renewal          Kind = "certificate-renewal"
	TokenIssuer      Kind = "token-issuer"
	SettingsDiffer   Kind = "settings-differ"
	LDAP             Kind = "ldap"
	UnusableACL      Kind = "unusable-acl"
	Registry         Kind = "registry"
	Backlog          Kind = "backlog"
	Capacity         Kind = "capacity"
	Erasure          Kind = "erasure"
	OpenTransaction  Kind = "open-transaction"
	UnfinishedJobs   Kind = "unfinished-jobs"
	RetentionWaits   Kind = "retention-waits"
	TenantFull       Kind = "tenant-full"
	Unclassified     Kind = "unclassified"
)

const (
	outage, loss, degraded, attention = "outage", "loss", "degraded", "attention"

	isrAdvice    = "replicas rejoin the ISR when they have caught up; if they do not, check disks and network"
	linkAdvice   = "let all nodes connect to each other's Raft port, in both directions"
	healthManual = "see [Health and failures](health.md). If the node keeps its leaderships or does not exit, " +
		"the next line says why"
	adviceFollows = "the text says what to do"
)

// Problems are the kinds of the problems in the status. The beginning and the end of each one is an event.
var Problems = []Definition{
	{Kind: NotReady, Means: "`does not serve: ...`", Cost: degraded, Traits: Passing,
		Advice: "if that lasts, read its log",
		Manual: "the reason follows; a node that has just started needs a moment"},
	{Kind: NoController, Means: "`the metadata has no leader`", Cost: outage, Traits: Passing,
		Advice: "more than half of the metadata voters have to run and reach each other",
		Manual: "the metadata voters have no quorum: start the nodes that are down or cut off. Records can still " +
			"be written and read"},
	{Kind: NotJoined, Means: "`is expected but has not joined`", Cost: degraded, Traits: Passing,
		Manual: "start that node, or [remove it](../operate/clusters.md#remove-a-node)"},
	{Kind: Learner, Means: "`has no vote on the metadata yet`", Cost: degraded, Traits: Passing,
		Advice: "stop no node until it has caught up and become a voter",
		Manual: "the node is a learner, and becomes a voter when it has caught up and [enough voters " +
			"run](membership.md#when-a-learner-becomes-a-voter). Stop no node before that"},
	{Kind: Unreachable, Means: "`cannot be reached from`", Cost: degraded, Traits: Passing,
		Manual: "see whether it runs, and whether its Raft port is open to the others. The cause follows, such " +
			"as a refused certificate or another cluster id"},
	{Kind: NoLeader, Means: "`partitions have no leader`", Cost: outage, Traits: Passing,
		Advice: "if no election ends this within seconds, read the logs of the nodes with the replicas",
		Manual: "too many of their replicas are down: start those nodes"},
	{Kind: UnderReplicated, Means: "`partitions are under-replicated`", Cost: degraded, Traits: Passing,
		Advice: isrAdvice},
	{Kind: OutOfSync, Means: "`replicas outside the ISR`", Cost: degraded, Traits: Passing, Advice: isrAdvice},
	{Kind: OfflineReplicas, Means: "`has given up ... replicas`", Cost: degraded, Advice: "its log says why",
		Manual: "they failed again and again. The log of that node says why, in a line of level `error`"},
	{Kind: DiskHangs, Means: "`has a disk that ...`", Cost: degraded, Manual: healthManual,
		Advice: "check its disk and the kernel's log, and replace the disk if it stays so"},
	{Kind: DiskSlow, Means: "`for each write`, `is much slower`", Cost: degraded,
		Advice: "see what else uses its disk, and whether that disk is failing",
		Manual: "its disk is slow. If no other node would do better, lower the load, or use faster disks"},
	{Kind: DiskFull, Means: "`takes no records`", Cost: degraded,
		Advice: "free space on its disk, or shorten the retention of topics",
		Manual: "that disk is full: free it, or " +
			"[move partitions](../operate/disks.md#move-a-partition) to another"},
	{Kind: DiskOffline, Means: "`the disk ... has failed`, `cannot be opened`", Cost: degraded,
		Traits: AllowsRestart, Manual: "bring it back, or [replace it](../operate/disks.md#replace-a-disk)"},
	{Kind: ActorHangs, Means: "`has a hung actor`", Cost: degraded, Manual: healthManual,
		Advice: "restart the node if that lasts, and report the stack in its log"},
	{Kind: ActorFails, Means: "`keep failing`", Cost: degraded, Manual: healthManual,
		Advice: "its log says why; restart the node if that lasts"},
	{Kind: LinkBroken, Means: "`cannot connect to it`, `only through node`", Cost: degraded, Traits: Passing,
		Advice: linkAdvice},
	{Kind: CutOff, Means: "a node reaches too few others", Cost: degraded, Traits: Passing, Advice: linkAdvice},
	{Kind: Probation, Means: "`unhealthy or frozen again and again`", Cost: degraded, Traits: AllowsRestart,
		Advice: "the logs of the nodes name each cause; check its machine, disk and network",
		Manual: "it is on probation for the third time or more: check its machine"},
	{Kind: Silent, Means: "`does not report its own problems`", Cost: degraded,
		Advice: "run cluster status on that node, and read its log",
		Manual: "it has sent none of its findings for 10 s: run `cluster status` there"},
	{Kind: Blocked, Means: "`cannot move`, `is not repaired`, `cannot leave yet`", Cost: degraded,
		Traits: Passing, Manual: "a repair or a removal is blocked; the cause follows"},
	{Kind: MoveStalled, Means: "a move between the disks of a node does not advance", Cost: attention,
		Traits: AllowsRestart, Advice: "remove the cause, or cancel the move or the drain"},
	{Kind: Damage, Means: "`cannot serve offsets`", Cost: degraded,
		Manual: "see [Data is damaged](../operate/troubleshooting.md#data-is-damaged)"},
	{Kind: DamagedFile, Means: "`cannot repair a damaged file`", Cost: degraded,
		Advice: "the next start may need that file; check the disk, and see docs/reference/integrity.md#scrubbing",
		Manual: "the next start may need that file: check the disk, and see [Scrubbing](integrity.md#scrubbing)"},
	{Kind: Unscrubbed, Means: "`cannot scrub all of its data`", Cost: attention, Traits: AllowsRestart,
		Advice: "the node keeps trying, and its log has the cause"},
	{Kind: Recopy, Means: "`is copying its damaged replica`", Cost: degraded,
		Advice: "wait, and check its disk; if no replica has the records, stop the node and run " +
			"chronik-server storage salvage"},
	{Kind: EntriesLost, Means: "a partition has no leader, because entries are lost", Cost: outage,
		Advice: "keep all data directories, and check the disks"},
	{Kind: ReplicasDiffer, Means: "`have different records`, `has given up the offsets`", Cost: degraded,
		Manual: "see [Replicas that differ](integrity.md#replicas-that-differ), and " +
			"[salvage](integrity.md#verify-and-salvage-a-stopped-node)"},
	{Kind: OtherCluster, Means: "`calls node ... as its member`", Cost: loss, Traits: AllowsRestart,
		Advice: "if the node has lost its disk, save what clients have written to it since, and then mount that " +
			"disk, or empty the directory and set join; otherwise stop the callers, which its log names, or remove " +
			"the node from their cluster",
		Manual: "the node has started a second cluster, probably after losing its disk. Save what clients have " +
			"written to it, then mount the disk, or empty the directory and set `join`. On a node that has had " +
			"other members it is a warning"},
	{Kind: CopiedFiles, Means: "`runs on copied files`", Cost: degraded, Traits: AllowsRestart,
		Advice: "start them before clients write more: if the files are a backup, they refuse them",
		Manual: "start the nodes that it names, which can tell whether the files are [an old " +
			"copy](recovery.md#when-a-node-starts-from-an-old-copy)"},
	{Kind: DataLoss, Means: "`data may have been lost`", Cost: loss, Traits: AllowsRestart,
		Advice: "tell its owners, or restore it with --backup from before the loss, since later backups lack " +
			"it too; then run chronik-server cluster acknowledge",
		Manual: "read and acknowledge the [reports](#reports-of-loss)"},
	{Kind: Suspended, Means: "`deletions are suspended`", Cost: attention, Traits: AllowsRestart,
		Advice: "check the retention and remote.url; chronik-server cluster acknowledge then resumes the deletions",
		Manual: "see the [reports](#reports-of-loss)"},
	{Kind: Mirror, Means: "`mirror ... is behind`, `cannot copy`, `has stopped`, `is paused`", Cost: degraded,
		Traits: AllowsRestart, Manual: "the standby is not ready for a failover: see [its " +
			"status](../operate/mirrors.md#read-the-status). This delays no rolling restart"},
	{Kind: Bucket, Means: "uploads or backups fail", Cost: attention,
		Advice: "check the bucket and the settings of [remote]",
		Manual: "check the bucket and the settings of `[remote]`"},
	{Kind: IncompleteBackup, Means: "a backup lacks the partitions that have no leader", Cost: attention,
		Advice: "once they have leaders, wait for the next backup, or run chronik-server backup"},
	{Kind: Restoring, Means: "`until its restore is complete`", Cost: outage,
		Advice: "if that does not run any more, repeat chronik-server restore"},
	{Kind: Certificate, Means: "a certificate in use is not valid", Cost: outage,
		Advice: "replace the certificate's files"},
	{Kind: Renewal, Means: "`changed certificate files are refused`, or a changed keytab is", Cost: attention,
		Advice: "correct the files before the node restarts"},
	{Kind: TokenIssuer, Means: "the keys of a token issuer cannot be read", Cost: degraded,
		Advice: "check the issuer, and that the nodes reach it"},
	// The next restart of a rolling change must not wait for that change to end.
	{Kind: SettingsDiffer, Means: "the nodes have different settings or listeners", Cost: attention,
		Traits: AllowsRestart, Manual: adviceFollows},
	{Kind: LDAP, Means: "the users of the LDAP directory cannot log in", Cost: degraded, Traits: AllowsRestart,
		Advice: "check the directory, and the settings of [ldap]"},
	{Kind: UnusableACL, Means: "`matches no client`", Cost: attention, Manual: adviceFollows},
	{Kind: Registry, Means: "the schema registry does not work", Cost: outage, Traits: AllowsRestart | Passing,
		Manual: adviceFollows},
	{Kind: Backlog, Means: "`has a growing backlog`", Cost: attention, Traits: AllowsRestart,
		Manual: "see [A backlog keeps growing](../operate/troubleshooting.md#a-backlog-keeps-growing)"},
	{Kind: Capacity, Means: "a limit of a node is near or reached", Cost: attention, Traits: AllowsRestart,
		Advice: "remove what is not needed, or raise the limit; " +
			"see docs/operate/troubleshooting.md#a-node-is-at-its-capacity",
		Manual: "remove what is not needed, or raise the [limit](limits.md#capacity)"},
	{Kind: Erasure, Means: "deleted records stay on a disk for too long", Cost: attention, Traits: AllowsRestart,
		Advice: "see docs/reference/erasure.md#what-delays-erasure",
		Manual: "see [What delays erasure](erasure.md#what-delays-erasure)"},
	{Kind: OpenTransaction, Means: "`a transaction has been open`", Cost: degraded, Traits: AllowsRestart,
		Advice: "chronik-server transaction list names it; see docs/use/transactions.md",
		Manual: "`transaction list` names it; see [Transactions](../use/transactions.md)"},
	{Kind: UnfinishedJobs, Means: "`cannot finish records`", Cost: degraded, Traits: AllowsRestart,
		Advice: "see docs/reference/share-groups.md", Manual: "see [Share groups](share-groups.md#dead-letters)"},
	{Kind: RetentionWaits, Means: "`retention waits`", Cost: attention, Traits: AllowsRestart,
		Advice: "chronik-server queue show counts them; run workers, or raise the retention",
		Manual: "run workers, or raise the retention"},
	{Kind: TenantFull, Means: "a tenant's produces are refused", Cost: attention, Traits: AllowsRestart,
		Advice: "its produces are refused until it deletes records, or chronik-server tenant set raises --storage",
		Manual: "delete records, or raise `--storage`"},
	{Kind: Unclassified, Means: "a node of another release reports the problem", Cost: degraded,
		Manual: adviceFollows},
}

package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol"
)

// These texts are for an operator whom no listener lets in.
const (
	LockedOutAdvice = "restart one node with a listener without sasl on 127.0.0.1 and, if access.acls is on, " +
		"with User:ANONYMOUS in access.super_users, and make a user there; see docs/reference/access.md#locked-out"
	LockedOutWarning = "no Kafka client can log in: every listener needs a password, and the cluster has no " +
		"user. To get in, " + LockedOutAdvice
)

// LockedOut reports whether the listeners of this node need passwords while the cluster has none.
func (r *Reporter) LockedOut() bool { return r.needsPasswords && r.Current.Image().Users().Len() == 0 }

// nodeAlarms lists the problems that only this node can see. It is called every second for the other nodes.
func (r *Reporter) nodeAlarms() (alarms []admin.Alarm) {
	add := func(kind events.Kind, texts ...string) {
		alarms = append(alarms, admin.AlarmOf(kind, r.Node).For(texts...)...)
	}
	invalid, refused := r.certificateProblems()
	add(events.Certificate, invalid...)
	add(events.Renewal, refused...)
	alarms = slices.Concat(alarms, r.diskAlarms(), r.damageAlarms(), r.doubtAlarms(), r.otherClusterAlarms())
	alarms = append(alarms, r.copyAlarms()...)
	if r.IssuerProblems != nil {
		add(events.TokenIssuer, r.IssuerProblems()...)
	}
	if r.LDAPProblems != nil {
		add(events.LDAP, r.LDAPProblems()...)
	}
	alarms = append(alarms, r.recopyAlarms()...)
	alarms = append(alarms, r.moveAlarms()...)
	alarms = append(alarms, r.scrubAlarms(r.Shards.ScrubStatus())...)
	if problem := r.UploadProblem.Load(); problem != nil {
		alarms = append(alarms, admin.AlarmOf(events.Bucket).For(
			fmt.Sprintf("node %d cannot upload records, or find them in the bucket: %v", r.Node, *problem))...)
	}
	alarms = append(alarms, slices.Concat(r.backlogAlarms())...)
	alarms = append(alarms, r.capacityAlarms()...)
	alarms = append(alarms, r.keptFolderAlarms()...)
	alarms = append(alarms, r.transactions.alarms(r.Node)...)
	if shares := r.shareAlarms.Load(); shares != nil {
		alarms = append(alarms, *shares...)
	}
	for _, problem := range r.Mirrors.Problems() {
		alarm := admin.AlarmOf(events.Mirror)
		if alarm.Key, alarm.Advice = problem.Key, problem.Advice; problem.Chosen {
			alarm.Cost = admin.Attention
		}
		alarms = append(alarms, alarm.For(problem.Text)...)
	}
	for _, s := range r.Shards.Working() {
		if problem := s.Shared.ErasureProblem(); problem != "" {
			add(events.Erasure, fmt.Sprintf("node %d %s", r.Node, problem))
		}
	}
	if r.Registry != nil { // Its nodes read one topic, so their problems have one cause and one key.
		registry := admin.AlarmOf(events.Registry, r.Node)
		registry.Key = "registry"
		alarms = append(alarms, registry.For(r.Registry(r.Node).Problem)...)
	}
	unstored := admin.AlarmOf(events.DataLoss, r.Node)
	unstored.Advice = "this can be acknowledged once the metadata has a leader and all nodes run this version"
	return append(alarms, unstored.For(r.losses.unstored()...)...)
}

// clusterAlarms lists the problems that every node finds by itself. Texts without advice include the remedy.
func (r *Reporter) clusterAlarms(i *image.Image, drift []string) []admin.Alarm {
	differing := admin.AlarmOf(events.SettingsDiffer)
	alarms := slices.Concat(
		differing.For(listenerProblems(i.Brokers(), r.Policy.State().HasProblem)...), differing.For(drift...),
		admin.AlarmOf(events.UnusableACL).For(aclProblems(i.ACLs())...), r.tenantAlarms(i),
	)
	health := r.backupHealth(i)
	if health == nil {
		return alarms
	}
	restoring := admin.AlarmOf(events.Restoring)
	for _, topic := range jobs.Pending(i) {
		alarms = append(alarms,
			restoring.For("topic "+topic+" is closed to clients until its restore is complete")...)
	}
	for _, problem := range health.Problems {
		alarm := admin.AlarmOf(events.Bucket)
		if backup.IsOutsideBucket(problem) {
			alarm = admin.AlarmOf(events.IncompleteBackup)
		}
		lacksBucket := func(b *image.Broker) bool { return problem == backup.NoBucket(b.ID).Error() }
		// Some nodes have no bucket while it is added or removed node by node.
		alarm.AllowsRestart = slices.ContainsFunc(i.Brokers(), lacksBucket) && !topicsNeedBucket(i)
		alarms = append(alarms, alarm.For(problem)...)
	}
	return alarms
}

// liftedGuards warns of the system topics whose guard an operator has lifted.
func liftedGuards(i *image.Image) (warnings []string) {
	for _, system := range systemtopics.All {
		if topic := i.Topic(system.Name); topic != nil && controller.HasLiftedGuard(topic) {
			warnings = append(warnings, fmt.Sprintf("the guard of %s is lifted; chronik-server topic set %[1]s "+
				"--reset deletion.protection restores it", system.Name))
		}
	}
	return warnings
}

// maxNamedACLs bounds the unusable ACLs that the status names one by one.
const maxNamedACLs = 10

// aclProblems returns a sentence for each stored ACL that can match no client.
func aclProblems(rules acl.Set) (problems []string) {
	named, total := rules.Unusable(maxNamedACLs)
	for _, rule := range named {
		problems = append(problems, fmt.Sprintf("the ACL %s matches no client. %s. Add the rule that was meant, "+
			"then delete this one with acl remove", rule, *protocol.MessageOf(rule.CheckUsable())))
	}
	if more := total - len(named); more == 1 {
		problems = append(problems, "1 more ACL matches no client; acl list marks it")
	} else if more > 1 {
		problems = append(problems, fmt.Sprintf("%d more ACLs match no client; acl list marks them", more))
	}
	return problems
}

// reportCertificates adds the certificates of a node to its status.
func reportCertificates(status *admin.Status, monitors []*certs.Monitor) {
	for _, monitor := range monitors {
		found, prefix := monitor.Status(), fmt.Sprintf("node %d, %s: ", status.NodeID, monitor.Name())
		for _, expiry := range found.Expiries {
			status.Certificates = append(status.Certificates,
				admin.Certificate{Listener: expiry.Name, Ends: expiry.Ends, File: expiry.File, Subject: expiry.Subject})
		}
		for _, text := range found.Warnings {
			status.Warnings = append(status.Warnings, prefix+text)
		}
	}
}

func (r *Reporter) certificateProblems() (invalid, refused []string) {
	for _, monitor := range r.state.Load().Certificates {
		found, prefix := monitor.Status(), fmt.Sprintf("node %d, %s: ", r.Node, monitor.Name())
		for _, text := range found.Problems {
			invalid = append(invalid, prefix+text)
		}
		if found.Refused != "" {
			refused = append(refused,
				prefix+"changed certificate files are refused, and the earlier ones stay in use: "+found.Refused)
		}
	}
	if r.Kerberos != nil {
		if err := r.Kerberos.Refused(); err != nil {
			refused = append(refused,
				fmt.Sprintf("node %d: a changed keytab is refused, and the earlier keys stay in use: %v", r.Node, err))
		}
	}
	return invalid, refused
}

// backupHealth returns nil on a node that has no bucket and needs none.
func (r *Reporter) backupHealth(i *image.Image) *backup.Health {
	health := r.Backup.Load()
	if health == nil && r.needsBucket(i) {
		health = &backup.Health{Problems: []string{backup.NoBucket(r.Node).Error()}, Unknown: true}
	}
	return health
}

func (r *Reporter) backupStatus(i *image.Image) *admin.BackupStatus {
	health := r.backupHealth(i)
	if health == nil {
		return nil
	}
	uncovered, tieredOnly := []string{}, []string{}
	if !health.Unknown {
		uncovered, tieredOnly = jobs.Uncovered(i, health.Newest)
	}
	status := &admin.BackupStatus{
		Uncovered: uncovered[:min(len(uncovered), admin.MaxUncovered)], UncoveredCount: len(uncovered),
		TieredOnly: tieredOnly[:min(len(tieredOnly), admin.MaxUncovered)], TieredOnlyCount: len(tieredOnly),
		Restoring: jobs.Pending(i), Damaged: health.Damaged, CoverageUnknown: health.Unknown,
	}
	if v := health.Verification; v != nil {
		status.Verified, status.VerifiedBackup = v.Time, v.Backup
	}
	if newest := health.Newest; newest != nil {
		status.Name, status.Time, status.NewestRecord = newest.Name, newest.Time, newest.NewestRecord
	}
	return status
}

// bucketElsewhereTime is how long a node counts as having a bucket after it has asked about this one's.
const bucketElsewhereTime = 10 * time.Second

// NoteBucketElsewhere records that a node with a bucket has asked this one, which has none.
func (r *Reporter) NoteBucketElsewhere() { r.bucketElsewhere.Store(new(r.Now())) }

// needsBucket reports whether another node has a bucket, or a topic asks for one.
func (r *Reporter) needsBucket(i *image.Image) bool {
	asked := r.bucketElsewhere.Load()
	return asked != nil && r.Now().Sub(*asked).Abs() < bucketElsewhereTime || topicsNeedBucket(i)
}

func topicsNeedBucket(i *image.Image) bool {
	for topic := range i.Topics() {
		if included, _ := kafkaconfig.BackupChoice(topic.Configs); included || kafkaconfig.IsTiered(topic.Configs) {
			return true
		}
	}
	return false
}

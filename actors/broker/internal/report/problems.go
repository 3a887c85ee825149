package report

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/protocol"
)

// These texts are for an operator whom no listener lets in.
const (
	LockedOutAdvice = "restart one node with a listener without sasl on 127.0.0.1 and, if access.acls is on, " +
		"with User:ANONYMOUS in access.super_users, and make a user there; see Locked out in docs/access.md"
	LockedOutWarning = "no Kafka client can log in: every listener needs a password, and the cluster has no " +
		"user. To get in, " + LockedOutAdvice
)

// LockedOut reports whether the listeners of this node need passwords while the cluster has none.
func (r *Reporter) LockedOut() bool { return r.needsPasswords && r.Current.Image().Users().Len() == 0 }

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
		for _, text := range found.Problems {
			status.AccessProblems = append(status.AccessProblems, prefix+text)
		}
		if found.Refused != "" {
			status.AccessProblems = append(status.AccessProblems,
				prefix+"changed certificate files are refused, and the earlier ones stay in use: "+found.Refused)
		}
	}
}

// maxDamageProblems is how many damaged ranges the status names.
const maxDamageProblems = 10

func (r *Reporter) damageProblems() (problems []string) {
	damage := r.Logs.Damage()
	for i, d := range damage {
		if i == maxDamageProblems {
			return append(problems, fmt.Sprintf("the log of node %d names %d more", r.Node, len(damage)-i))
		}
		problems = append(problems, fmt.Sprintf("node %d cannot serve offsets %d to %d of %s-%d: %v",
			r.Node, d.Base, d.Next-1, d.Topic, d.Partition, d.Err))
	}
	return problems
}

// backupStatus returns what the status says about backups, nil on a node that has no bucket and needs none.
func (r *Reporter) backupStatus(i *image.Image) *admin.BackupStatus {
	health := r.Backup.Load()
	if health == nil && r.needsBucket(i) {
		health = &backup.Health{Problems: []string{backup.NoBucket(r.Node).Error()}}
	}
	if health == nil {
		return nil
	}
	uncovered := jobs.Uncovered(i, health.Newest)
	status := &admin.BackupStatus{
		Uncovered: uncovered[:min(len(uncovered), admin.MaxUncovered)], UncoveredCount: len(uncovered),
		Restoring: jobs.Pending(i), Problems: health.Problems,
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
	for topic := range i.Topics() {
		if included, _ := kafkaconfig.BackupChoice(topic.Configs); included || kafkaconfig.IsTiered(topic.Configs) {
			return true
		}
	}
	asked := r.bucketElsewhere.Load()
	return asked != nil && r.Now().Sub(*asked).Abs() < bucketElsewhereTime
}

package exporter

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/admintag"
)

// queueLine holds the counts of one group in a partition of a work queue that this node leads.
type queueLine struct {
	group   string
	replica *partition.Replica
	jobs    admintag.Jobs
}

// writeQueues writes the series of work queues. Dead jobs are the records of a group's dead-letter topic, so
// the leaders of that topic export them, with its name and its partitions.
func (p *Page) writeQueues(t *text, i *image.Image) {
	lines, dead := p.queueLines(i)
	t.family("chronik_queue_jobs",
		"Jobs that are ready, running, waiting or unread; dead ones by dead-letter topic.")
	count := func(l *queueLine, state string, jobs int64) {
		l.begin(t)
		t.label("state", state)
		t.label("topic", l.replica.Topic)
		t.is(jobs)
	}
	for _, l := range lines {
		count(&l, "ready", l.jobs.Ready)
		count(&l, "running", l.jobs.Running)
		count(&l, "waiting", l.jobs.Waiting())
		count(&l, "unread", l.jobs.Unread)
	}
	for _, l := range dead {
		// A count that cannot be read is omitted. The log itself reports damage and fetches tiered records.
		if letters, err := partition.CountRecords(l.replica.View()); err == nil {
			count(&l, "dead", letters)
		}
	}
	t.family("chronik_queue_oldest_job_seconds", "For how long the oldest unfinished job has been due.")
	for _, l := range lines {
		l.begin(t)
		t.label("topic", l.replica.Topic)
		t.seconds(l.jobs.Age(p.options.Now()).Milliseconds())
	}
}

func (l *queueLine) begin(t *text) {
	t.series()
	t.label("consumergroup", escaped(l.group))
	t.number("partition", l.replica.Partition)
}

func (p *Page) queueLines(i *image.Image) (lines, dead []queueLine) {
	led := func(topic *image.Topic, add func(*partition.Replica)) {
		local := p.options.Replicas.TopicByID(topic.ID)
		for _, one := range topic.Partitions {
			if replica := local.Replica(one.Index); replica != nil && replica.Leadership().Ready {
				add(replica)
			}
		}
	}
	seen := map[string]bool{} // A group with several queues has one dead-letter topic.
	for topic := range i.Topics() {
		queue := kafkaconfig.QueueOf(topic.Configs)
		if queue == nil {
			continue
		}
		for _, group := range queue.Groups {
			led(topic, func(replica *partition.Replica) {
				if jobs, known := replica.Jobs(group); known {
					lines = append(lines, queueLine{group, replica, jobs})
				}
			})
			letters := i.Topic(i.GroupConfigs(group)[kafkaconfig.ShareDeadLetters])
			if letters != nil && !seen[group] {
				led(letters, func(r *partition.Replica) { dead = append(dead, queueLine{group: group, replica: r}) })
			}
			seen[group] = true
		}
	}
	return lines, dead
}

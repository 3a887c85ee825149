package image

import (
	"fmt"
	"maps"
	"slices"

	"github.com/benbjohnson/immutable"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/internal/persistent"
	"github.com/chronik-go/chronik/storage/wal"
)

// Snapshot returns the whole image in its durable form. Equal images give equal snapshots.
func (i *Image) Snapshot() *metadatapb.Snapshot {
	s := &metadatapb.Snapshot{
		ClusterId:      i.clusterID,
		Version:        i.version,
		NextGroup:      uint64(i.nextGroup),
		NextProducerId: i.nextProducerID,
		DeletedTerm:    i.deletedTerm,
		GroupSkips:     slices.Clone(i.groupSkips),
		DefaultConfigs: configsTo(i.defaults),
		Topics:         make([]*metadatapb.Topic, 0, i.TopicCount()),

		Format:           i.format,
		AutomaticMoves:   uint32(i.automaticMoves),
		Balancing:        uint32(i.balancing),
		PlacementVersion: i.placementVersion,
	}
	for _, broker := range i.Brokers() {
		s.Brokers = append(s.Brokers, brokerTo(broker))
	}
	for topic := range i.Topics() {
		s.Topics = append(s.Topics, topicTo(topic))
	}
	for _, broker := range slices.Sorted(maps.Keys(i.brokerConfigs)) {
		s.BrokerConfigs = append(s.BrokerConfigs, &metadatapb.BrokerConfigs{
			Broker:  broker,
			Configs: configsTo(i.brokerConfigs[broker]),
		})
	}
	for group := range i.ConfiguredGroups() {
		s.GroupConfigs = append(s.GroupConfigs, &metadatapb.GroupConfigs{
			Group:   group,
			Configs: configsTo(i.GroupConfigs(group)),
		})
	}
	s.Features = LevelsProto(i.features).GetFeatures()
	for _, expected := range i.Expected() {
		s.Expected = append(s.Expected, expectedTo(expected))
	}
	for _, id := range slices.Sorted(maps.Keys(i.retired)) {
		s.Retired = append(s.Retired, &metadatapb.Retired{Id: id, Incarnation: i.retired[id]})
	}
	s.Founders = i.Founders()
	s.Acls = ACLProto(slices.Collect(i.acls.All()))
	s.Members = i.snapshotMembers()
	s.Secret, s.Quotas, s.ClientMetrics = i.secret, i.quotasTo(), i.clientMetricsTo()
	for token := range i.tokens.All() {
		s.Tokens = append(s.Tokens, TokenProto(token))
	}
	for key, credential := range i.users.All() {
		s.Credentials = append(s.Credentials, CredentialProto(key, credential))
	}
	return s
}

// FromSnapshot rebuilds an image. It fails on a snapshot that violates the invariants that Apply maintains,
// since no broker can have written it.
func FromSnapshot(s *metadatapb.Snapshot) (*Image, error) {
	i := New()
	i.clusterID = s.GetClusterId()
	i.version = s.GetVersion()
	i.nextGroup, i.groupSkips = wal.GroupID(s.GetNextGroup()), slices.Clone(s.GetGroupSkips())
	i.nextProducerID, i.deletedTerm = s.GetNextProducerId(), s.GetDeletedTerm()
	i.defaults = configsFrom(s.GetDefaultConfigs())
	i.secret = s.GetSecret()
	i.format, i.placementVersion = s.GetFormat(), s.GetPlacementVersion()
	i.automaticMoves, i.balancing = AutomaticMoves(s.GetAutomaticMoves()), Balancing(s.GetBalancing())
	if i.nextGroup <= MetadataGroup || i.nextProducerID < 0 {
		return nil, corrupt("next group %d, next producer id %d", i.nextGroup, i.nextProducerID)
	}
	for _, configs := range s.GetGroupConfigs() {
		i.putGroupConfigs(configs.GetGroup(), configsFrom(configs.GetConfigs()))
	}
	i.restoreClientMetrics(s.GetClientMetrics())
	for _, one := range ACLs(s.GetAcls()) {
		if err := one.Check(); err != nil || i.acls.Has(one) {
			return nil, corrupt("malformed or repeated ACL %+v", one)
		}
		i.acls = i.acls.With(one)
	}
	for _, one := range s.GetCredentials() {
		key, credential := CredentialFrom(one)
		if _, has := i.users.Find(key.User, key.Mechanism); has || i.setCredential(key, credential) != nil {
			return nil, corrupt("malformed or repeated password of %q for %s", key.User, key.Mechanism)
		}
	}
	if err := i.restoreMembers(s.GetMembers()); err != nil {
		return nil, err
	}
	if err := i.restoreQuotas(s.GetQuotas()); err != nil {
		return nil, err
	}
	if err := i.restoreTokens(s.GetTokens()); err != nil {
		return nil, err
	}
	if err := i.restoreBrokers(s); err != nil {
		return nil, err
	}
	if err := i.restoreTopics(s.GetTopics()); err != nil {
		return nil, err
	}
	return i, nil
}

func corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: snapshot with %s", metadatapb.ErrCorrupt, fmt.Sprintf(format, args...))
}

func (i *Image) restoreBrokers(s *metadatapb.Snapshot) error {
	for _, broker := range s.GetBrokers() {
		restored, err := brokerFrom(broker)
		if err != nil {
			return err
		}
		if i.brokers[restored.ID] != nil {
			return corrupt("broker %d twice", restored.ID)
		}
		set(&i.brokers, restored.ID, restored)
	}
	for _, configs := range s.GetBrokerConfigs() {
		if restored := configsFrom(configs.GetConfigs()); restored != nil {
			set(&i.brokerConfigs, configs.GetBroker(), restored)
		}
	}
	if stored := StoredTenants(i); stored != nil {
		if err := i.alterTenants(stored, nil); err != nil {
			return corrupt("%v", err)
		}
	}
	for _, expected := range s.GetExpected() {
		if expected.GetId() < 0 || i.brokers[expected.GetId()] != nil {
			return corrupt("broker %d expected and registered", expected.GetId())
		}
		set(&i.expected, expected.GetId(), expectedFrom(expected))
	}
	for _, retired := range s.GetRetired() {
		if retired.GetIncarnation() == 0 || i.brokers[retired.GetId()] != nil {
			return corrupt("broker %d retired and registered", retired.GetId())
		}
		set(&i.retired, retired.GetId(), retired.GetIncarnation())
	}
	i.initialVoters = slices.Compact(slices.Sorted(slices.Values(s.GetFounders())))
	if len(s.GetFeatures()) > 0 {
		i.features = levelsFrom(s.GetFeatures())
	}
	return nil
}

// restoreTopics fills the trees through builders, which change nodes in place as long as nobody else can see
// them.
func (i *Image) restoreTopics(topics []*metadatapb.Topic) error {
	byName := immutable.NewSortedMapBuilder[string, *Topic](nil)
	byID := immutable.NewMapBuilder[TopicID, *Topic](idHasher{})
	collisions := immutable.NewMapBuilder[string, string](nil)
	groups := make(map[wal.GroupID]bool)
	for _, stored := range topics {
		topic, err := i.topicFrom(stored, groups)
		if err != nil {
			return err
		}
		if _, twice := byName.Get(topic.Name); twice {
			return corrupt("topic %s twice", topic.Name)
		}
		if _, twice := byID.Get(topic.ID); twice {
			return corrupt("topic id %s twice", topic.ID)
		}
		byName.Set(topic.Name, topic)
		byID.Set(topic.ID, topic)
		if key, can := unified(topic.Name); can {
			if other, collides := collisions.Get(key); collides {
				return corrupt("topics %s and %s, which collide", other, topic.Name)
			}
			collisions.Set(key, topic.Name)
		}
		i.recount(nil, topic)
	}
	i.topics, i.ids = persistent.Sorted(byName.Map()), persistent.Hashed(byID.Map())
	i.collisions = persistent.Hashed(collisions.Map())
	return nil
}

// topicFrom restores a topic, and checks that the Raft group of each partition is allocated and unique.
func (i *Image) topicFrom(stored *metadatapb.Topic, groups map[wal.GroupID]bool) (*Topic, error) {
	topic, err := topicFrom(stored)
	if err != nil {
		return nil, err
	}
	for _, p := range topic.Partitions {
		if p.Group <= MetadataGroup || p.Group >= i.nextGroup || groups[p.Group] {
			return nil, corrupt("partition %s-%d in group %d", topic.Name, p.Index, p.Group)
		}
		groups[p.Group] = true
	}
	return topic, nil
}

func topicFrom(stored *metadatapb.Topic) (*Topic, error) {
	id, err := idFrom(stored.GetId())
	if err != nil || InvalidTopicName(stored.GetName()) != "" || len(stored.GetPartitions()) == 0 {
		return nil, corrupt("malformed topic %q", stored.GetName())
	}
	topic := &Topic{Name: stored.GetName(), ID: id, Configs: configsFrom(stored.GetConfigs())}
	topic.Partitions = make([]Partition, len(stored.GetPartitions()))
	for index, partition := range stored.GetPartitions() {
		restored, err := partitionFrom(partition)
		if err != nil {
			return nil, err
		}
		restored.Index = int32(index)
		topic.Partitions[index] = restored
	}
	if err := topic.readCopy(); err != nil {
		return nil, corrupt("%v", err)
	}
	return topic, nil
}

func topicTo(topic *Topic) *metadatapb.Topic {
	stored := &metadatapb.Topic{
		Name:       topic.Name,
		Id:         topic.ID[:],
		Configs:    configsTo(topic.Configs),
		Partitions: make([]*metadatapb.Partition, len(topic.Partitions)),
	}
	for index, partition := range topic.Partitions {
		stored.Partitions[index] = partitionTo(partition)
	}
	return stored
}

// EndpointProto returns the durable form of an endpoint, for the command that registers a broker.
func EndpointProto(endpoint Endpoint) *metadatapb.Endpoint {
	return &metadatapb.Endpoint{
		Listener:         endpoint.Listener,
		Host:             endpoint.Host,
		Port:             endpoint.Port,
		SecurityProtocol: endpoint.SecurityProtocol,
	}
}

// Endpoints is the inverse of EndpointProto, for a list.
func Endpoints(stored []*metadatapb.Endpoint) []Endpoint {
	if len(stored) == 0 {
		return nil
	}
	endpoints := make([]Endpoint, len(stored))
	for n, endpoint := range stored {
		endpoints[n] = Endpoint{
			Listener:         endpoint.GetListener(),
			Host:             endpoint.GetHost(),
			Port:             endpoint.GetPort(),
			SecurityProtocol: endpoint.GetSecurityProtocol(),
		}
	}
	return endpoints
}

func configsTo(configs Configs) []*metadatapb.Config {
	stored := make([]*metadatapb.Config, 0, len(configs))
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		stored = append(stored, &metadatapb.Config{Name: name, Value: configs[name]})
	}
	return stored
}

func configsFrom(stored []*metadatapb.Config) Configs {
	if len(stored) == 0 {
		return nil
	}
	configs := make(Configs, len(stored))
	for _, config := range stored {
		configs[config.GetName()] = config.GetValue()
	}
	return configs
}

// set writes to a map that nobody else can see yet.
func set[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = make(map[K]V)
	}
	(*m)[key] = value
}

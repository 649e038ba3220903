using System.Collections.Immutable;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>The node's replicas without the node: the test looks around for it.</summary>
public sealed class ReplicaHostTests : IDisposable
{
    private static readonly HostedReplica Dissolved = new(new GroupId(1), new ReplicaId(2), Membership.Of(new ReplicaId(2)));

    private readonly string _root = Directory.CreateTempSubdirectory("skv-host-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task A_journal_that_refuses_to_delete_is_asked_again_with_the_next_look_around_and_not_before()
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        using var directory = DataDirectory.Open(_root, new NodeName("n1"));
        directory.AddReplica(Dissolved);
        var config = ConfigurationFactory.ParseString($$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            akka.persistence.journal.plugin = refusing
            refusing.class = "{{typeof(RefusingJournal).AssemblyQualifiedName}}"
            sharded-kv {
              node { name = n1, data-directory = "{{_root.Replace('\\', '/')}}" }
              bootstrap.nodes = ["n1@127.0.0.1:1"]
              journal.kind = application
            }
            """).WithFallback(ShardedKvExtension.DefaultConfig());
        var system = ActorSystem.Create("host", config);
        var begun = Channel.CreateUnbounded<int>();
        var node = system.ActorOf(Props.Create(() => new Node(ShardedKvSettings.From(config), directory, begun.Writer)));

        node.Tell(WithoutGroups());
        var first = await begun.Reader.ReadAsync(patience.Token);
        var refused = await begun.Reader.ReadAsync(patience.Token);
        node.Tell(LookAround.Instance);
        var again = await begun.Reader.ReadAsync(patience.Token);
        await system.Terminate();

        Assert.Equal((1, 1, 2), (first, refused, again));
        Assert.Equal([Dissolved], directory.ReplicaRecords);
    }

    private static MetaState WithoutGroups() => new(
        default, new StoreLimits(), 1, 9, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty, [],
        ImmutableSortedDictionary<GroupId, Placement>.Empty, 1, "", 2, 3);

    /// <summary>Says after each message how many removals were begun so far.</summary>
    private sealed class Node : UntypedActor, IWithTimers
    {
        private readonly HashSet<string> _removals = [];
        private readonly ShardedKvSettings _settings;
        private readonly DataDirectory _directory;
        private readonly ChannelWriter<int> _begun;
        private ReplicaHost _host = null!;

        public Node(ShardedKvSettings settings, DataDirectory directory, ChannelWriter<int> begun) =>
            (_settings, _directory, _begun) = (settings, directory, begun);

        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart()
        {
            var clock = new NodeClock(TimeProvider.System);
            var meter = new NodeMeter("n1", _settings.Store.Memory!, () => null);
            _host = new ReplicaHost(
                Context, _settings, _directory, clock, ActorRefs.Nobody, new PeerTable(clock), Timers, Context.GetLogger(), meter,
                new NodeCondition());
        }

        protected override void PostStop() => _host.Dispose();

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case MetaState meta:
                    _host.Hosting.Apply(meta);
                    break;
                case JournalRemoved removed:
                    _host.Handle(removed);
                    break;
                default:
                    _host.Hosting.Tick();
                    break;
            }

            while (_host.Hosting.TryNextEffect(out var effect))
            {
                _host.CarryOut(effect);
            }

            _removals.UnionWith(Context.GetChildren().Select(child => child.Path.Name));
            _begun.TryWrite(_removals.Count);
        }
    }

    private sealed class LookAround
    {
        public static readonly LookAround Instance = new();
    }
}

/// <summary>As one that has stopped for good.</summary>
public sealed class RefusingJournal : AsyncWriteJournal
{
    public override Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max, Action<IPersistentRepresentation> recoveryCallback) =>
        throw new IOException("refused");

    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        throw new IOException("refused");

    protected override Task<IImmutableList<Exception?>?> WriteMessagesAsync(IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken) =>
        throw new IOException("refused");

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        throw new IOException("refused");
}

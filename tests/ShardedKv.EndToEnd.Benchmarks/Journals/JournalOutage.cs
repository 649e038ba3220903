using Akka.Actor;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <summary>Measures how long persistent actors wait while the writes of others are stuck in an unavailable shard.
/// </summary>
/// <remarks>The shard's requests are held back in front of a real cluster, because three nodes cannot lose the majority
/// of one group alone.</remarks>
internal sealed class JournalOutage(IKvStore store) : IKvStore
{
    public const string Name = "outage";

    private const int Rounds = 5;
    private const int Stuck = 50;
    private const int Others = 100;

    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(60);

    private volatile Task _over = Task.CompletedTask;
    private RoutingKey _unavailable;

    public async Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        if (request is Get or Transaction && PlaceOf(request.Key) == _unavailable)
        {
            await _over;
        }

        return await store.AskAsync(request, deadline, cancellation);
    }

    public async Task RunAsync(TextWriter output)
    {
        var config = """
            akka.loglevel = WARNING
            akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
            """;
        var system = ActorSystem.Create(Name, BootstrapSetup.Create().WithConfig(config).And(new KvPersistenceSetup(this)));
        var plugin = ShardedKvPersistence.Get(system);
        _unavailable = PlaceOf(plugin.KeyOf("stuck"));
        var stuck = await Workloads(isStuck: true).StartAsync(Stuck);
        var others = Workloads(isStuck: false);
        var (calm, during) = (new List<Figures>(), new List<Figures>());
        for (var round = 0; round <= Rounds; round++)
        {
            calm.Add(await others.PersistAsync(Others, Phase));
            var outage = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _over = outage.Task;
            var waiting = Task.WhenAll(stuck.Select(actor => actor.Ask<long>(new LoadActor.PersistOne(), AskMax)));
            during.Add(await others.PersistAsync(Others, Phase));
            outage.SetResult();
            await waiting;
        }

        await output.WriteLineAsync($"{Others} actors, in {Rounds} rounds after a warm-up: events/s, and p50, p99 and longest wait in ms");
        await WriteAsync("All shards answer", calm[1..]);
        await WriteAsync($"{Stuck} others are stuck", during[1..]);
        await system.Terminate();

        JournalWorkloads Workloads(bool isStuck) => new(system, ShardedKvPersistence.JournalPluginId, () => plugin.ReadJournal)
        {
            AcceptsId = id => PlaceOf(plugin.KeyOf(id)) == _unavailable == isStuck,
        };

        Task WriteAsync(string what, List<Figures> rounds) =>
            output.WriteLineAsync($"{what,-20} {Figures.Medians(rounds)} {rounds.Max(round => round.Milliseconds[^1]),7:0}");
    }

    private static RoutingKey PlaceOf(Key key) => RoutingKey.Of(key.Span, KeyHashing.Tag);
}

using Akka.Actor;
using Akka.Streams.Dsl;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

/// <summary>Actor systems whose plugins share one store in memory.</summary>
public abstract class DoubleSpec : IAsyncLifetime
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly List<ActorSystem> _systems = [];

    protected KvTestRegion Store { get; } = new();

    /// <summary>The system that was started last.</summary>
    protected ActorSystem System => _systems.Count > 0 ? _systems[^1] : Start();

    protected KvReadJournal Queries => ShardedKvPersistence.Get(System).ReadJournal;

    protected IActorRef Snapshots => Akka.Persistence.Persistence.Instance.Apply(System).SnapshotStoreFor(null);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    protected ActorSystem Start(string hocon = "", IKvStore? store = null, KvEventTypes? types = null)
    {
        var config = $"{NodeSpec.Plugins}akka.loglevel = OFF\nakka.stdout-loglevel = OFF\n{hocon}";
        var setup = BootstrapSetup.Create().WithConfig(config).And(new KvPersistenceSetup(store ?? Store));
        _systems.Add(ActorSystem.Create("shop", types is null ? setup : setup.And(types)));
        return _systems[^1];
    }

    protected async Task<T[]> AllOf<T>(Source<T, Akka.NotUsed> source) =>
        [.. await source.RunWith(Sink.Seq<T>(), System).WaitAsync(Patience)];

    /// <summary>The rows that ordinary listings pass over.</summary>
    protected static ValueTask<List<ScannedRow>> ReservedRowsAsync(IKvStore store)
    {
        var reserved = Key.Of(Convert.FromHexString("00736B769E1B5DC407F362A83FD1742C"));
        return store.ScanAsync(new Scan(KeyRange.Prefix(reserved))).ToListAsync();
    }

    protected internal static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await holds())
        {
            await Task.Delay(20, patience.Token);
        }
    }
}

using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Client.Tests.Typed;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Client.Tests.Values;

/// <summary>Each value, event and snapshot of a random type comes back equal, or is refused.</summary>
/// <remarks>SKV_SEED sets the seed, and SKV_SHAPES the number of types.</remarks>
[Collection(nameof(EveryStore))]
public sealed class RoundTripPropertyTests(EveryStore stores)
{
    /// <summary>Later objects of a type take another path than its first.</summary>
    private const int SamplesPerShape = 5;

    private static readonly int Seed = int.Parse(Environment.GetEnvironmentVariable("SKV_SEED") ?? "1");
    private static readonly int Shapes = int.Parse(Environment.GetEnvironmentVariable("SKV_SHAPES") ?? "40");
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Theory, InlineData("embedded", 0), InlineData("http", 1), InlineData("double", 2)]
    public async Task A_value_comes_back_equal_or_is_refused(string store, int offset)
    {
        var random = new Random((10 * Seed) + offset);
        var test = new ValueTest(StoreOf(store).WithTimeout(Patience).WithPrefix($"{Guid.NewGuid():n}/"), random);

        for (var count = 0; count < Shapes; count++)
        {
            await Shape.Next(random).RunAsync(test);
        }

        test.SawBothOutcomes();
    }

    [Theory]
    [InlineData("embedded", true, 3), InlineData("http", true, 4), InlineData("double", true, 5)]
    [InlineData("embedded", false, 6), InlineData("http", false, 7), InlineData("double", false, 8)]
    public async Task An_event_or_snapshot_comes_back_equal_or_is_refused(string store, bool hasNames, int offset)
    {
        var (random, types) = (new Random((10 * Seed) + offset), new KvEventTypes());
        var shapes = Enumerable.Range(0, Shapes).Select(_ => Shape.Next(random)).ToList();
        shapes.ForEach(shape => shape.AddTo(hasNames ? types : new()));
        var config = $"""
            akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
            akka.persistence.journal.plugin = "{ShardedKvPersistence.JournalPluginId}"
            akka.persistence.snapshot-store.plugin = "{ShardedKvPersistence.SnapshotPluginId}"
            akka.persistence.sharded-kv.name = shapes-{offset}
            akka.loglevel = OFF
            """;
        var setup = BootstrapSetup.Create().WithConfig(config).And(new KvPersistenceSetup(StoreOf(store))).And(types);
        var system = ActorSystem.Create("shapes", setup);
        var test = new EventTest(system, random, hasNames);
        try
        {
            foreach (var shape in shapes)
            {
                await shape.RunAsync(test);
            }
        }
        finally
        {
            await system.Terminate();
        }

        test.SawBothOutcomes();
    }

    private IKvStore StoreOf(string name) =>
        name switch { "embedded" => stores.Embedded, "http" => stores.Http, _ => stores.TestDouble };

    private abstract class OutcomeTest(Random random, bool takesSoundSamples) : IShapeTest
    {
        private int _stored;
        private int _refused;

        protected string NextId => $"sample-{_stored + _refused}";

        public async Task RunAsync<T>(Shape<T> shape)
        {
            for (var count = 0; count < SamplesPerShape; count++)
            {
                var sample = shape.Next(random, out var expected);
                var (copies, refusal) = await StoreAsync(sample.Value);

                var context = $"SKV_SEED={Seed}: {typeof(T)} with {expected}";
                Assert.False(refusal is not null && sample.IsSound && takesSoundSamples, $"{context}: {refusal}");
                Assert.All(copies, copy => Assert.True(
                    copy is T read && shape.Describe(read) == expected, $"{context} came back as another {copy}"));
                _ = refusal is null ? _stored++ : _refused++;
            }
        }

        public void SawBothOutcomes() =>
            Assert.True(_stored > 0 && _refused > 0, $"{_stored} stored, {_refused} refused");

        /// <returns>What each way to read it gives, or why it was refused.</returns>
        protected abstract Task<(object?[] Copies, Exception? Refusal)> StoreAsync<T>(T value);
    }

    private sealed class ValueTest(KvStore store, Random random) : OutcomeTest(random, takesSoundSamples: true)
    {
        protected override async Task<(object?[], Exception?)> StoreAsync<T>(T value)
        {
            var (key, collection) = (NextId, new KvCollection<T>("shapes"));
            try
            {
                await store.PutAsync(key, value);
            }
            catch (KvValueException refusal)
            {
                await Assert.ThrowsAsync<KvValueException>(() => collection.PutAsync(store, key, value));
                Assert.Null(await store.GetAsync<byte[]>(key));
                return ([], refusal);
            }

            await collection.PutAsync(store, key, value);
            var first = await store.GetAsync<T>(key);
            await store.UpdateAsync<T>(key, read => read!);
            return ([first, await store.GetAsync<T>(key), await collection.GetAsync(store, key)], null);
        }
    }

    private sealed class EventTest(ActorSystem system, Random random, bool hasNames) : OutcomeTest(random, hasNames)
    {
        protected override async Task<(object?[], Exception?)> StoreAsync<T>(T value)
        {
            var journal = new JournalDriver(system, NextId);
            var snapshots = Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor(null);
            var written = (await journal.Send(new AtomicWrite(journal.Event(1, value))))[1];
            var saved = await snapshots.Ask(new SaveSnapshot(new(NextId, 1, DateTime.UtcNow), value), Patience);

            var (events, _) = await journal.Replay();
            var loaded = await snapshots.Ask<LoadSnapshotResult>(
                new LoadSnapshot(NextId, SnapshotSelectionCriteria.Latest, long.MaxValue), Patience);
            if (written is WriteMessageRejected rejected)
            {
                Assert.Equal((true, 0, null), (saved is SaveSnapshotFailure, events.Count, loaded.Snapshot));
                return ([], Assert.IsType<NotSupportedException>(rejected.Cause));
            }

            return ([Assert.Single(events).Payload, loaded.Snapshot.Snapshot], null);
        }
    }
}

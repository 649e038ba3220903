using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Tests;

/// <summary>A snapshot is saved again under the same sequence number, as by a timer, and that save fails.</summary>
public sealed class FailedSaveTests : DoubleSpec
{
    private static readonly SnapshotMetadata Seventh = new("a", 7, DateTime.MinValue);

    [Fact]
    public async Task A_snapshot_that_cannot_be_serialized_leaves_the_earlier_one_until_the_actor_deletes_it()
    {
        Start($$"""
            akka.actor.serializers.refusing = "{{typeof(Refusing).AssemblyQualifiedName}}"
            akka.actor.serialization-bindings { "{{typeof(Unwritable).AssemblyQualifiedName}}" = refusing }
            """);
        await Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(Seventh, "good"), Patience);

        var failure = await Snapshots.Ask<SaveSnapshotFailure>(new SaveSnapshot(Seventh, new Unwritable()), Patience);

        Assert.IsType<NotSupportedException>(failure.Cause);
        Assert.Equal("good", await LoadAsync());
        await Snapshots.Ask<DeleteSnapshotSuccess>(new DeleteSnapshot(failure.Metadata), Patience);
        Assert.Null(await LoadAsync());
    }

    [Fact]
    public async Task A_save_that_outlasts_the_circuit_breaker_leaves_a_snapshot()
    {
        Start();
        await Snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(Seventh, "good"), Patience);
        var held = new HeldStore(Store);
        Start("akka.persistence.snapshot-store.sharded-kv.circuit-breaker.call-timeout = 1s", held);

        await Snapshots.Ask<SaveSnapshotFailure>(new SaveSnapshot(Seventh, "good"), Patience);
        held.Release.SetResult();

        // A load waits for the calls before it. On a busy machine it can take longer than the breaker allows.
        object? loaded = null;
        await UntilAsync(async () => (loaded = await AskToLoadAsync()) is LoadSnapshotResult);
        Assert.Equal("good", ((LoadSnapshotResult)loaded!).Snapshot?.Snapshot);
    }

    private Task<object> AskToLoadAsync() =>
        Snapshots.Ask(new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, long.MaxValue), Patience);

    private async Task<object?> LoadAsync() => ((LoadSnapshotResult)await AskToLoadAsync()).Snapshot?.Snapshot;

    public sealed class Unwritable;

    public sealed class Refusing(ExtendedActorSystem actors) : Serializer(actors)
    {
        public override int Identifier => 7003;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => throw new NotSupportedException();

        public override object FromBinary(byte[] bytes, Type type) => throw new NotSupportedException();
    }

    private sealed class HeldStore(IKvStore store) : IKvStore
    {
        public TaskCompletionSource Release { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            await Release.Task;
            return await store.AskAsync(request, deadline, cancellation);
        }
    }
}

using ShardedKv.Core.Keys;
using ShardedKv.Engine.Backups;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Nodes;

/// <summary>Answers the steps of cuts from a replica's store, at once or later, and keeps copies of it for
/// them.</summary>
internal sealed class CutKeeper(ReplicaContext context) : IDisposable
{
    private readonly CutPins<Pinned> _pins = new(
        context.Disk.Group, context.Disk.Replica, () => new Pinned(context.Machine, context.Disk.Store.Copy()));

    public void Serve(ServeCut<Caller> cut) =>
        context.After(context.Random.Chance(20) ? context.DiskTime : TimeSpan.Zero, () =>
    {
        _pins.Sweep(context.Node.Clock.Now);
        var (request, answer) = ((RequestPacket)cut.Origin.Packet, _pins.Serve(cut.Step, context.Node.Clock.Now));
        context.Trace.Line(
            context.Who,
            $"answers {cut.Step.Phase} of cut {cut.Step.Cut}: {(answer.HasFailed ? "failed" : answer.Applied.ToString())}");
        context.World.Send(context.Node, request.Region, Replies.To(request, answer));
    });

    /// <returns>Null if the cut is not kept here.</returns>
    public ShardExport? Export(Guid cut, ShardId shard)
    {
        _pins.Sent(cut, shard, context.Node.Clock.Now);
        return _pins.Use(cut, shard, context.Node.Clock.Now) is var (store, decisions)
            ? store.Machine.Export(shard, context.World.Meta.Cluster, store.Snapshot, decisions)
            : null;
    }

    public void Dispose() => _pins.Dispose();

    private sealed record Pinned(ShardGroupMachine Machine, IStoreSnapshot Snapshot) : IPinnedStore
    {
        public void Dispose() => Snapshot.Dispose();
    }
}

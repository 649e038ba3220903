using System.Collections.Concurrent;
using System.Diagnostics;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Peers;
using ShardedKv.Backups;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Backups;

/// <summary>The cluster of this node, as a backup needs it.</summary>
/// <param name="repository">This node's <see cref="BackupRepository.Identity"/>.</param>
internal sealed class NodeCluster(ShardedKvExtension node, NodeCalls calls, string repository) : IWritesPoints
{
    private static readonly TimeSpan CutTimeMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CutPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CallTimeout = ShardUploads.AnswerAfter + TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<NodeName, SemaphoreSlim> _turns = new();

    public async Task<ConfigurationDocument> ConfigurationAsync(CancellationToken cancellation) =>
        ConfigurationDocuments.Of(NodeOperator.RecordOf(await MetaAsync().ConfigureAwait(false)));

    public async Task<long> RecoveryAsync(CancellationToken cancellation) =>
        (await MetaAsync().ConfigureAwait(false)).Recovery?.Number ?? 0;

    public async Task<Dictionary<int, string>?> TakeCutAsync(CancellationToken cancellation)
    {
        for (var began = Stopwatch.StartNew(); ; await Task.Delay(CutPause, cancellation).ConfigureAwait(false))
        {
            var reply = await node.Store.AskAsync(new TakeCut(Guid.NewGuid()), null, cancellation)
                .ConfigureAwait(false);
            if (reply is CutTaken taken)
            {
                return taken.Shards.ToDictionary(kept => kept.Key.Value, kept => kept.Value.ToString());
            }

            if (began.Elapsed > CutTimeMax)
            {
                throw new BackupTargetException($"no consistent cut of all shards could be taken: {reply}");
            }
        }
    }

    public async Task KeepCutAsync(int shard, string cut, CancellationToken cancellation)
    {
        var call = new ShardCall(repository, shard, cut, new ShardBackup("", null, default)).Encode();
        await ((Task)calls.CallAsync(
            await KeeperOfAsync(cut).ConfigureAwait(false), NodeCallKind.KeepCut, call, CallTimeout, cancellation))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task<PointShard> WriteAsync(int shard, string cut, ShardBackup work, CancellationToken cancellation)
    {
        var keeper = await KeeperOfAsync(cut).ConfigureAwait(false);
        var (call, turn) = (new ShardCall(repository, shard, cut, work).Encode(), _turns.GetOrAdd(keeper, _ => new(1)));
        await turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            for (var silence = Stopwatch.StartNew(); ;)
            {
                try
                {
                    var answer = await calls.CallAsync(
                        keeper, NodeCallKind.BackUpShard, call, CallTimeout, cancellation).ConfigureAwait(false);
                    if (ShardAnswer.Decode(answer).Written is { } written)
                    {
                        return written;
                    }

                    silence.Restart();
                }
                catch (NodeCallException lost) when (!lost.IsAnswered && silence.Elapsed < SilenceMax)
                {
                    continue;
                }
            }
        }
        finally
        {
            turn.Release();
        }
    }

    private async Task<MetaState> MetaAsync() => await node.MetaAsync().ConfigureAwait(false)
        ?? throw new BackupTargetException("this node does not know the cluster's configuration");

    private async Task<NodeName> KeeperOfAsync(string cut)
    {
        var (place, meta) = (CutPlace.Parse(cut)!, await MetaAsync().ConfigureAwait(false));
        return meta.Placements.GetValueOrDefault(new GroupId(place.Group))?.Find(new ReplicaId(place.Replica))?.Node
            ?? throw new BackupTargetException($"a replica of group {place.Group} was removed during the backup");
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors.Administration;
using ShardedKv.Actors.Peers;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Writing;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
using ShardedKv.Http.Json;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Backups;

/// <summary>The cluster of this node, as backups and restores need it. It uses the nodes' own connections.</summary>
/// <param name="repository">This node's <see cref="BackupRepository.Identity"/>, if it writes restore points.</param>
internal sealed class NodeCluster(ShardedKvExtension node, NodeCalls calls, string repository = "")
    : IWritesPoints, IBackupCluster
{
    /// <summary>How long a step is retried, for example during an election.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly RetryPolicy Policy = new() { FirstPauseMax = Pause, PauseMax = Pause };
    private static readonly TimeSpan CallTimeout = ShardUploads.AnswerAfter + TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<NodeName, SemaphoreSlim> _turns = new();
    private readonly NodeUsers _users = new(node);

    /// <summary>It is for the restore that the cluster was founded for, whose rows alone pass.</summary>
    public bool IsOfStart { get; init; }

    public async Task<ConfigurationDocument> ConfigurationAsync(CancellationToken cancellation) =>
        ConfigurationDocuments.Of(NodeOperator.RecordOf(await MetaAsync(cancellation).ConfigureAwait(false)));

    public async Task<ClusterFacts> FactsAsync(CancellationToken cancellation)
    {
        var meta = await MetaAsync(cancellation).ConfigureAwait(false);
        var access = await _users.SaveNewestKnownAsync(meta.Access.Content).ConfigureAwait(false);
        return new ClusterFacts(History.Of(meta))
        {
            Node = $"{node.Settings.Node} on {Environment.MachineName}:{Path.GetFullPath(node.Settings.DataDirectory)}",
            Access = access,
            Rejected = node.HistoryChoice?.Rejected,
            RequiresLogin = AccessState.Decode(access).IsLoginRequired,
            Ancestors = ClusterOrigin.AncestorsOf(meta.Origin),
        };
    }

    public Task<Dictionary<int, string>?> TakeCutAsync(CancellationToken cancellation) => RetryAsync(
        "no consistent cut of all shards could be taken",
        async () => await node.Store.AskAsync(new TakeCut(Guid.NewGuid()), null, cancellation).ConfigureAwait(false)
            switch
        {
            CutTaken taken => taken.Shards.ToDictionary(kept => kept.Key.Value, kept => kept.Value.ToString()),
            var other => throw FailureOf(other),
        },
        cancellation)!;

    public async Task KeepCutAsync(int shard, string cut, CancellationToken cancellation)
    {
        await KeepAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task KeepAsync() => await calls.CallAsync(
            await KeeperOfAsync(cut, cancellation).ConfigureAwait(false), NodeCallKind.KeepCut,
            BackupJson.Encode(new ShardCall(repository, shard, cut, new ShardBackup("", null))), CallTimeout,
            cancellation).ConfigureAwait(false);
    }

    public async Task<PointShard> WriteAsync(int shard, string cut, ShardBackup work, CancellationToken cancellation)
    {
        var keeper = await KeeperOfAsync(cut, cancellation).ConfigureAwait(false);
        var turn = _turns.GetOrAdd(keeper, _ => new SemaphoreSlim(1));
        await turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var call = new ShardCall(repository, shard, cut, work);
            while (true)
            {
                var answer = await CallAsync(keeper, NodeCallKind.BackUpShard, call, cancellation)
                    .ConfigureAwait(false);
                if (BackupJson.Decode<ShardAnswer>(answer).Written is { } written)
                {
                    return written;
                }
            }
        }
        finally
        {
            turn.Release();
        }
    }

    public Task<T> ExportAsync<T>(
        int shard, string? cut, Func<ExportReader, CancellationToken, Task<T>> read, CancellationToken cancellation,
        bool isSummary = false)
    {
        var attempts = 0;
        return RetryAsync($"no node served shard {shard}", AttemptAsync, cancellation);

        async Task<T> AttemptAsync()
        {
            var from = await (cut is null ? HostOfAsync(shard, attempts++, cancellation)
                : KeeperOfAsync(cut, cancellation)).ConfigureAwait(false);
            try
            {
                return await ExportFromAsync(from, shard, cut, read, cancellation, isSummary).ConfigureAwait(false);
            }
            catch (NodeCallException silence) when (cut is not null && !silence.IsAnswered)
            {
                throw new CutLostException(silence.Message);
            }
        }
    }

    /// <summary>Makes one attempt to read a shard from the given node.</summary>
    public async Task<T> ExportFromAsync<T>(
        NodeName from, int shard, string? cut, Func<ExportReader, CancellationToken, Task<T>> read,
        CancellationToken cancellation, bool isSummary = false)
    {
        var (call, rest) = (new ExportCall(Guid.NewGuid(), shard, cut, 0, isSummary), ReadOnlyMemory<byte>.Empty);
        try
        {
            return await read(new ExportReader(ReadAsync, $"shard {shard} of {from}"), cancellation)
                .ConfigureAwait(false);
        }
        finally
        {
            var close = BackupJson.Encode(call with { Offset = null });
            await ((Task)calls.CallAsync(from, NodeCallKind.ReadExport, close, Pause, CancellationToken.None))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token)
        {
            if (rest.IsEmpty)
            {
                var answer = await CallAsync(from, NodeCallKind.ReadExport, call, token).ConfigureAwait(false);
                rest = answer.Span[0] == ExportCalls.Bytes
                    ? answer[1..]
                    : throw new CutLostException($"node {from} no longer has the snapshot of shard {shard}");
                call = call with { Offset = call.Offset + rest.Length };
            }

            var count = Math.Min(rest.Length, buffer.Length);
            rest[..count].CopyTo(buffer);
            rest = rest[count..];
            return count;
        }
    }

    public Task<long?> RestoreAsync(Restore part, CancellationToken cancellation) => RetryAsync<long?>(
        $"shard {part.Shard.Value} did not take the rows",
        async () =>
        {
            var reply = await RestoreParts.AskAsync(
                part with { PassesHold = IsOfStart || node.Origin.TakesHeldRows },
                one => node.Store.AskAsync(one, null, cancellation)).ConfigureAwait(false);
            return reply is Restored restored ? restored.Rows : throw FailureOf(reply);
        },
        cancellation);

    public Task HoldAsync(string backup, bool isOn, CancellationToken cancellation) => RetryAsync(
        isOn ? "the cluster could not be held for the restore" : "the restore's hold could not be ended",
        async () => await node.Origin.HoldAsync(backup, isOn, cancellation).ConfigureAwait(false) is { } failure
            ? throw FailureOf(failure)
            : true,
        cancellation);

    public Task<byte[]> SaveUsersAsync(CancellationToken cancellation) =>
        RetryAsync("the users could not be read", _users.SaveAsync, cancellation);

    public Task<AccessRestoredDocument> RestoreUsersAsync(
        AccessRestoreDocument request, CancellationToken cancellation) =>
        RetryAsync("the cluster did not take the users", () => _users.RestoreAsync(request), cancellation);

    /// <summary>Requires a login even if nobody can log in.</summary>
    public Task RequireLoginAsync(CancellationToken cancellation) =>
        RetryAsync("the cluster could not be made to require a login", _users.RequireLoginAsync, cancellation);

    public Task<Found?> GetAsync(Key key, CancellationToken cancellation) => RetryAsync(
        $"the key {key} could not be read",
        async () => await node.Store.AskAsync(new Get(key), null, cancellation).ConfigureAwait(false) switch
        {
            Found found => found,
            NotFound => null,
            var other => throw FailureOf(other),
        },
        cancellation);

    /// <remarks>Writes wait until the restore at a cluster's start has ended, so that one leaves the work to the nodes.
    /// </remarks>
    public async Task MendCollectionsAsync(CancellationToken cancellation)
    {
        if (IsOfStart)
        {
            _ = RetryAsync(
                "the check of the collections' indexes could not be requested",
                async () => await node.Store.AskAsync(CollectionMending.Request, Patience, CancellationToken.None)
                    .ConfigureAwait(false) is var reply and not TransactionDone ? throw FailureOf(reply) : true,
                CancellationToken.None);
            return;
        }

        await RestoredCollections.MendAsync(node.Store.WithTimeout(Patience), cancellation).ConfigureAwait(false);
    }

    public async Task<HeldLock> PauseCleaningAsync(CancellationToken cancellation)
    {
        try
        {
            return await node.Store.LockAsync(ObjectKeys.CleaningLock, cancellation: cancellation)
                .ConfigureAwait(false);
        }
        catch (LockException failure)
        {
            throw new BackupTargetException($"the cleanup of large values cannot be paused: {failure.Message}");
        }
    }

    /// <summary>Has the leader of the meta group take a restore point.</summary>
    public Task<BackupInfo> TakePointAsync(BackupOptions options, CancellationToken cancellation)
    {
        var (call, asked) = (new PointCall(Guid.NewGuid(), options.Full, options.Users), 0);
        return RetryAsync("no restore point could be requested", AttemptAsync, cancellation);

        async Task<BackupInfo> AttemptAsync()
        {
            var meta = await MetaAsync(cancellation).ConfigureAwait(false);
            var replicas = meta.Placements[MetaState.MetaGroup].Replicas;
            BackupWriter.RefuseIfHeld(meta.Origin.HeldFor);
            if (meta.Origin.Obstacle is { } restore)
            {
                throw new NodeCallException(restore, isAnswered: true);
            }

            for (var others = replicas.Length; others > 0;)
            {
                var answer = BackupJson.Decode<PointAnswer>(await CallAsync(
                    replicas[asked++ % replicas.Length].Node, NodeCallKind.BackUpNow, call, cancellation)
                    .ConfigureAwait(false));
                if (answer is { Point: not null } or { Failure: not null })
                {
                    return answer.Point ?? throw new BackupException(BackupFailure.Unavailable, answer.Failure!);
                }

                (asked, others) = answer.Leads ? (asked - 1, replicas.Length) : (asked, others - 1);
            }

            throw new NodeCallException("the meta group has no leader", isAnswered: true);
        }
    }

    private static Exception FailureOf(KvReply reply) => reply switch
    {
        Rejected rejected => new BackupException(BackupFailure.Refused, rejected.Detail),
        Unavailable unavailable => new NodeCallException(unavailable.Reason, isAnswered: true),
        _ => new NodeCallException($"{reply}", isAnswered: true) { Busy = reply as Busy },
    };

    /// <summary>The patience counts from the first failure, because an attempt may rightly take long.</summary>
    private async Task<T> RetryAsync<T>(string what, Func<Task<T>> attempt, CancellationToken cancellation)
    {
        RetryLoop? retries = null;
        while (true)
        {
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is NodeCallException or AskTimeoutException)
            {
                retries ??= new RetryLoop(Policy, Patience);
                if (node.Ended.IsCompleted || retries.NextPause((failure as NodeCallException)?.Busy) is not { } pause)
                {
                    throw new BackupTargetException($"{what}: {failure.Message}");
                }

                await Task.Delay(pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Repeats a call that may have been lost.</summary>
    private async Task<ReadOnlyMemory<byte>> CallAsync<T>(
        NodeName to, NodeCallKind kind, T call, CancellationToken cancellation)
    {
        for (var (silence, body) = (Stopwatch.StartNew(), BackupJson.Encode(call)); ;)
        {
            try
            {
                return await calls.CallAsync(to, kind, body, CallTimeout, cancellation).ConfigureAwait(false);
            }
            catch (NodeCallException lost) when (!lost.IsAnswered && silence.Elapsed < SilenceMax)
            {
                continue;
            }
        }
    }

    private Task<MetaState> MetaAsync(CancellationToken cancellation) => RetryAsync(
        "the cluster's configuration is not known",
        async () => node.Ended.IsCompleted ? throw new AskTimeoutException("this node has stopped")
            : await node.MetaAsync().ConfigureAwait(false) is { Configurations.IsEmpty: false } meta ? meta
            : throw new AskTimeoutException(node.StartWait.Explain("it has not received one yet")),
        cancellation);

    /// <returns>The leader of the shard's group, and its other replicas in turn if that has failed.</returns>
    public async Task<NodeName> HostOfAsync(int shard, int attempt, CancellationToken cancellation)
    {
        var meta = await MetaAsync(cancellation).ConfigureAwait(false);
        var group = meta.LastConfiguration().Shards.First(assigned => assigned.Shard.Value == shard).Group;
        var replicas = meta.Placements[group].Replicas;
        return attempt % 2 == 0 && node.NewestLeader(group) is { } leader
            ? leader.Node
            : replicas[attempt / 2 % replicas.Length].Node;
    }

    public async Task<NodeName> KeeperOfAsync(string cut, CancellationToken cancellation)
    {
        var (place, meta) = (CutPlace.Parse(cut)!, await MetaAsync(cancellation).ConfigureAwait(false));
        return meta.Placements.GetValueOrDefault(new GroupId(place.Group))?.Find(new ReplicaId(place.Replica))?.Node
            ?? throw new CutLostException($"a replica of group {place.Group} was removed during the backup");
    }
}

using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Threads;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Writing;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Backups;

/// <summary>Writes the shards that this node keeps for a cut to the target, one at a time. Any thread.</summary>
/// <remarks>The caller asks again and again until the shard is written. That shows each side that the other is alive.
/// </remarks>
/// <param name="ended">Cancelled when the node ends.</param>
internal sealed class ShardUploads(
    ShardedKvExtension node, BackupRepository repository, long bytesPerSecond, CancellationToken ended)
{
    /// <summary>A call is answered after this long, even if the shard is not written yet.</summary>
    public static readonly TimeSpan AnswerAfter = TimeSpan.FromSeconds(2);

    /// <summary>An upload that nobody asks for is given up after this long, and its snapshot is released.</summary>
    private static readonly TimeSpan UnwantedMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ReplicaTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private Upload? _current;

    /// <summary>The newest upload, which may have ended.</summary>
    public Task Running => Volatile.Read(ref _current)?.Result ?? Task.CompletedTask;

    public async Task<byte[]> WriteAsync(ReadOnlyMemory<byte> body)
    {
        var call = BackupJson.Decode<ShardCall>(body);
        if (call.Repository != repository.Identity)
        {
            throw new BackupTargetException(
                $"it backs up to {repository.Identity}, but the backup goes to {call.Repository}; "
                + "give all nodes the same sharded-kv.backup settings");
        }

        var upload = Continue(call);
        await upload.Result.EndsWithinAsync(AnswerAfter).ConfigureAwait(false);
        var isDone = upload.IsFor(call) && upload.Result.IsCompleted;
        return BackupJson.Encode(new ShardAnswer(isDone ? await upload.Result.ConfigureAwait(false) : null));
    }

    /// <returns>The upload for the call, or another one that has to end first.</returns>
    private Upload Continue(ShardCall call)
    {
        lock (_gate)
        {
            if (_current is null || (!_current.IsFor(call) && _current.Result.IsCompleted))
            {
                _current?.Stop.Dispose();
                var stop = CancellationTokenSource.CreateLinkedTokenSource(ended);
                _current = new Upload(call, stop, Task.Run(() => RunAsync(call, stop.Token), CancellationToken.None));
            }

            if (_current.IsFor(call))
            {
                _current.Stop.CancelAfter(UnwantedMax);
            }
            else if (string.CompareOrdinal(_current.Call.Work.Point, call.Work.Point) < 0)
            {
                _current.Stop.CancelAfter(TimeSpan.Zero);
            }

            return _current;
        }
    }

    private async Task<PointShard> RunAsync(ShardCall call, CancellationToken cancellation)
    {
        var ready = await FindAsync(call).ConfigureAwait(false);
        var written = await Blocking.RunAsync(() =>
        {
            using var shard = ready.Hold?.Invoke() ?? throw CutLost(call);
            var (export, pace) = (shard.Export, new ReadPace(bytesPerSecond, cancellation));
            return call.Work.Write(
                repository, export.Header, export.Time.UnixMilliseconds, export.StateHash,
                export.Rows().Select(pace.Pass), cancellation);
        }).ConfigureAwait(false);
        ready.Sent?.Invoke();
        return written;
    }

    private async Task<ExportAnswer.Ready> FindAsync(ShardCall call) =>
        await node.ExportAsync(new ShardId(call.Shard), CutPlace.Parse(call.Cut), ReplicaTimeout).ConfigureAwait(false)
        switch
        {
            ExportAnswer.Ready ready => ready,
            ExportAnswer.Later later => throw new CutLostException(later.Reason),
            _ => throw CutLost(call),
        };

    private static CutLostException CutLost(ShardCall call) =>
        new($"it no longer has the snapshot of shard {call.Shard}, for example because it has restarted");

    private sealed record Upload(ShardCall Call, CancellationTokenSource Stop, Task<PointShard> Result)
    {
        public bool IsFor(ShardCall other) => (Call.Work.Point, Call.Shard) == (other.Work.Point, other.Shard);
    }
}

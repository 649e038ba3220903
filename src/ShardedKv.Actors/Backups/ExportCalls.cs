using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Peers;
using ShardedKv.Backups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Backups;

/// <summary>Serves this node's shards to backups and restores that run on any node, without HTTP. Any thread.</summary>
internal sealed class ExportCalls
{
    /// <summary>The first byte of an answer with bytes of the export. If no others follow, the export has ended.
    /// </summary>
    public const byte Bytes = 0;

    /// <summary>The whole answer if the node no longer keeps the shard for the cut.</summary>
    public const byte CutGone = 1;

    /// <summary>Each has a temporary file as large as its shard.</summary>
    private const int OpenMax = 8;

    private const int ChunkBytes = 256 * 1024;

    private static readonly TimeSpan ReplicaTimeout = TimeSpan.FromSeconds(10);

    /// <summary>An export that nobody asks for is closed after this long.</summary>
    private static readonly TimeSpan UnwantedMax = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, Export> _open = [];
    private readonly ShardedKvExtension _node;

    public ExportCalls(ShardedKvExtension node, NodeCalls calls)
    {
        _node = node;
        calls.Handle(NodeCallKind.ReadExport, body => AnswerAsync(BackupJson.Decode<ExportCall>(body)));
        calls.Handle(NodeCallKind.KeepCut, async body =>
        {
            var call = BackupJson.Decode<ShardCall>(body);
            await FindAsync(call.Shard, call.Cut).ConfigureAwait(false);
            return [];
        });
    }

    /// <summary>A call that is repeated gets the same answer.</summary>
    private Task<byte[]> AnswerAsync(ExportCall call)
    {
        if (call.Offset is not { } offset)
        {
            Close(call.Id);
            return Task.FromResult<byte[]>([]);
        }

        lock (_gate)
        {
            if (!_open.TryGetValue(call.Id, out var export))
            {
                export = _open[call.Id] = offset == 0 && _open.Count < OpenMax
                    ? new Export(new Timer(_ => Close(call.Id)))
                    : throw new BackupTargetException(offset > 0
                        ? "it has closed the export, for example because it has restarted"
                        : $"it is already running its limit of {OpenMax} exports");
            }

            export.Unwanted.Change(UnwantedMax, Timeout.InfiniteTimeSpan);
            if (offset > export.Offset)
            {
                export.Offset = offset;
                export.Chunk = Task.Run(() => NextAsync(export, call));
            }

            return export.Chunk;
        }
    }

    private async Task<byte[]> NextAsync(Export export, ExportCall call)
    {
        if (export.Open is null)
        {
            var answer = await FindAsync(call.Shard, call.Cut).ConfigureAwait(false);
            if (answer is ExportAnswer.CutGone)
            {
                return [CutGone];
            }

            export.Ready = answer as ExportAnswer.Ready;
            var open = (call.IsSummary ? export.Ready?.Summarize : null) ?? export.Ready?.Open;
            export.Open = open?.Invoke() ?? throw new BackupTargetException(
                (answer as ExportAnswer.Later)?.Reason ?? "it does not lead the shard's group");
        }

        var chunk = new byte[1 + ChunkBytes];
        var count = await export.Open.ReadAsync(chunk.AsMemory(1), CancellationToken.None).ConfigureAwait(false);
        if (count == 0)
        {
            export.Ready!.Sent?.Invoke();
        }

        return chunk[..(1 + count)];
    }

    private Task<ExportAnswer> FindAsync(int shard, string? cut) =>
        _node.ExportAsync(new ShardId(shard), cut is null ? null : CutPlace.Parse(cut), ReplicaTimeout);

    private void Close(Guid id)
    {
        lock (_gate)
        {
            if (_open.Remove(id, out var export))
            {
                export.Unwanted.Dispose();
                _ = export.Chunk.ContinueWith(_ => export.Open?.Dispose(), TaskScheduler.Default);
            }
        }
    }

    private sealed class Export(Timer unwanted)
    {
        public Timer Unwanted => unwanted;

        public ExportAnswer.Ready? Ready { get; set; }

        public OpenExport? Open { get; set; }

        public long Offset { get; set; } = -1;

        /// <summary>The answer for <see cref="Offset"/>.</summary>
        public Task<byte[]> Chunk { get; set; } = Task.FromResult<byte[]>([]);
    }
}

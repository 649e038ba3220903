using System.Diagnostics;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Writing;

/// <summary>Slows the reading of a shard down to a rate. For one thread.</summary>
internal sealed class ReadPace(long bytesPerSecond, CancellationToken cancellation)
{
    /// <summary>Reading a row costs about as much as copying this many bytes, however small the row is.</summary>
    private const int RowBytesMin = 128;

    private const int SlicesPerSecond = 50;

    private long _sliceBegan = Stopwatch.GetTimestamp();
    private long _bytes;

    /// <exception cref="OperationCanceledException">The work is to end.</exception>
    public BackupRow Pass(BackupRow row)
    {
        _bytes += Math.Max(row.Key.Memory.Length + row.Value.Length, RowBytesMin);
        if (_bytes * SlicesPerSecond >= bytesPerSecond)
        {
            var rest = TimeSpan.FromSeconds((double)_bytes / bytesPerSecond) - Stopwatch.GetElapsedTime(_sliceBegan);
            cancellation.WaitHandle.WaitOne(rest > TimeSpan.Zero ? rest : TimeSpan.Zero);
            (_bytes, _sliceBegan) = (0, Stopwatch.GetTimestamp());
        }

        cancellation.ThrowIfCancellationRequested();
        return row;
    }
}

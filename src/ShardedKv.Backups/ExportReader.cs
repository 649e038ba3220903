using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups;

/// <summary>Walks an export piece by piece, from a node or from a file, and refuses what is not whole. Holds one piece at a time.</summary>
/// <param name="name">Of the source, for the reader of a refusal.</param>
internal sealed class ExportReader(Func<Memory<byte>, CancellationToken, ValueTask<int>> read, string name)
{
    private long _next;

    /// <summary>Bytes of the pieces so far.</summary>
    public long Length => _next;

    /// <summary>As it came: the mark, or one block.</summary>
    public ReadOnlyMemory<byte> Piece { get; private set; }

    /// <summary>The piece's rows, as slices of it.</summary>
    public ImmutableArray<BackupRow> Rows { get; private set; } = [];

    public ExportCheck Check { get; } = new();

    /// <summary>Reads what <see cref="ShardExport.Pieces()"/> gives.</summary>
    public static ExportReader Of(IEnumerable<byte[]> pieces, string name)
    {
        var (next, rest) = (pieces.GetEnumerator(), Memory<byte>.Empty);
        return new ExportReader(
            (buffer, _) =>
            {
                rest = rest.IsEmpty && next.MoveNext() ? next.Current : rest;
                var count = Math.Min(rest.Length, buffer.Length);
                rest[..count].CopyTo(buffer);
                rest = rest[count..];
                return ValueTask.FromResult(count);
            },
            name);
    }

    /// <returns>False once all was read, and was whole.</returns>
    /// <exception cref="BackupDamageException">It is not an export, or not a whole one.</exception>
    public async ValueTask<bool> MoveNextAsync(CancellationToken cancellation)
    {
        try
        {
            if (_next == 0)
            {
                return await MarkAsync(cancellation).ConfigureAwait(false);
            }

            if (Check.IsComplete)
            {
                return await read(new byte[1], cancellation).ConfigureAwait(false) == 0
                    ? false
                    : throw new CoreFormatException("there is data after the trailer");
            }

            await BlockAsync(cancellation).ConfigureAwait(false);
            return true;
        }
        catch (EndOfStreamException)
        {
            throw new BackupDamageException(name, _next, "it is truncated before its trailer");
        }
        catch (CoreFormatException failure)
        {
            throw new BackupDamageException(name, _next, failure.Message);
        }
    }

    private async ValueTask<bool> MarkAsync(CancellationToken cancellation)
    {
        var mark = new byte[BackupBlock.FileMark.Length];
        await FillAsync(mark, cancellation).ConfigureAwait(false);
        var isExport = mark.AsSpan().SequenceEqual(BackupBlock.FileMark);
        Took(isExport ? mark : throw new CoreFormatException("it is not a shard export"), []);
        return true;
    }

    private async ValueTask BlockAsync(CancellationToken cancellation)
    {
        var frame = new byte[BackupBlock.FrameBytes];
        await FillAsync(frame, cancellation).ConfigureAwait(false);
        var block = GC.AllocateUninitializedArray<byte>(BackupBlock.FrameBytes + BackupBlock.PayloadLength(frame));
        frame.CopyTo(block, 0);
        await FillAsync(block.AsMemory(BackupBlock.FrameBytes), cancellation).ConfigureAwait(false);
        Took(block, Check.Take(block));
    }

    private async ValueTask FillAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (!buffer.IsEmpty)
        {
            var count = await read(buffer, cancellation).ConfigureAwait(false);
            buffer = count > 0 ? buffer[count..] : throw new EndOfStreamException();
        }
    }

    private void Took(byte[] piece, ImmutableArray<BackupRow> rows)
    {
        Piece = piece;
        Rows = rows;
        _next += piece.Length;
    }
}

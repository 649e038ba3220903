using System.Buffers.Binary;
using System.IO.Compression;
using ShardedKv.Backups.Targets;

namespace ShardedKv.Backups.Points;

/// <summary>Reads a file that <see cref="FrameWriter"/> wrote, and refuses it unless it is whole.</summary>
/// <remarks>It reads piece by piece and keeps nothing open, so it may rest for any time while others are read.
/// </remarks>
/// <param name="size">The size that the file must have.</param>
internal sealed class FrameReader(IBackupTarget target, string name, long size, CancellationToken cancellation)
{
    private const int PieceBytes = 960_000;

    private readonly byte[] _buffer = new byte[Math.Clamp(size, 0, PieceBytes)];
    private Memory<byte> _unread;
    private long _position;

    public string ShownAs => $"{target.Address}/{name}";

    /// <summary>The caller can do without the file, so any failure to read it counts as damage.</summary>
    public bool IsDispensable { get; init; }

    /// <summary>Where the frame begins that was read last.</summary>
    public long FrameAt { get; private set; }

    /// <exception cref="BackupException">The file cannot be read, is damaged, or needs another key.</exception>
    /// <param name="isKeyProven">The key has opened the file's manifest, so a file that needs another is damaged.
    /// </param>
    public IEnumerable<ReadOnlyMemory<byte>> Frames(BackupKey? key, bool isKeyProven)
    {
        var head = new byte[FrameSeal.HeadBytes];
        Fill(head);
        using var seal = SealOf(head, key, isKeyProven);
        var header = new byte[FrameSeal.HeaderBytes];
        do
        {
            FrameAt = _position;
            Fill(header);
            yield return ContentOf(header, seal);
        }
        while ((header[0] & FrameSeal.Last) == 0);

        if (_position != size)
        {
            throw Damage("there is data after its last frame");
        }
    }

    public BackupDamageException Damage(string reason) => new(ShownAs, FrameAt, reason);

    private FrameSeal SealOf(byte[] head, BackupKey? key, bool isKeyProven)
    {
        try
        {
            return FrameSeal.ForFile(name, ShownAs, head, key);
        }
        catch (BackupKeyException) when (isKeyProven)
        {
            throw Damage("it names another key than its manifest");
        }
    }

    private ReadOnlyMemory<byte> ContentOf(byte[] header, FrameSeal seal)
    {
        var stored = BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(1));
        var original = BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(5));
        if (original > FrameSeal.FrameBytesMax || stored > original || stored > size - _position)
        {
            throw Damage("a frame has an impossible length");
        }

        var frame = new byte[FrameSeal.HeaderBytes + stored + FrameSeal.TagBytes];
        header.CopyTo(frame, 0);
        Fill(frame.AsSpan(FrameSeal.HeaderBytes));
        if (!seal.TryOpen(frame))
        {
            throw Damage("a frame fails its checksum");
        }

        var body = frame.AsMemory(FrameSeal.HeaderBytes, (int)stored);
        if ((header[0] & FrameSeal.Compressed) == 0)
        {
            return body;
        }

        var content = new byte[original];
        return BrotliDecoder.TryDecompress(body.Span, content, out var length) && length == original
            ? content
            : throw Damage("a frame cannot be decompressed");
    }

    private bool TryRead()
    {
        try
        {
            return target.Read(name, _position, _unread, cancellation);
        }
        catch (BackupTargetException failure) when (IsDispensable)
        {
            throw Damage(failure.Message);
        }
        catch (BackupTargetException failure)
        {
            failure.File = ShownAs;
            throw;
        }
    }

    private void Fill(Span<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_unread.IsEmpty)
            {
                cancellation.ThrowIfCancellationRequested();
                _unread = _buffer.AsMemory(0, (int)Math.Clamp(size - _position, 0, _buffer.Length));
                if (_unread.IsEmpty || !TryRead())
                {
                    throw Damage("it is missing or truncated");
                }
            }

            var count = Math.Min(bytes.Length, _unread.Length);
            _unread.Span[..count].CopyTo(bytes);
            _unread = _unread[count..];
            _position += count;
            bytes = bytes[count..];
        }
    }
}

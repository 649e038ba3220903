using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using ShardedKv.Backups.Targets;

namespace ShardedKv.Backups.Points;

/// <summary>Writes one file of a restore point as compressed and <see cref="FrameSeal">sealed</see> frames.</summary>
internal sealed class FrameWriter(IBackupUpload upload, FrameSeal seal) : IDisposable
{
    private const int FrameBytes = 64 * 1024;

    // Brotli's quality 1 is about as fast as a disk.
    private const int Quality = 1;
    private const int WindowBits = 18;

    private readonly ArrayBufferWriter<byte> _content = new();
    private long _written;

    public void Add(LayerRow row)
    {
        var bytes = row.EncodedBytes;
        if (_content.WrittenCount > 0 && _content.WrittenCount + bytes > FrameBytes)
        {
            WriteFrame(flags: 0);
        }

        row.Encode(_content.GetSpan(bytes)[..bytes]);
        _content.Advance(bytes);
    }

    /// <summary>Adds bytes to the current frame, however many they are.</summary>
    public void Add(ReadOnlySpan<byte> bytes) => _content.Write(bytes);

    /// <returns>The size of the file.</returns>
    public long Commit()
    {
        WriteFrame(FrameSeal.Last);
        upload.Commit();
        return _written;
    }

    public void Dispose()
    {
        upload.Dispose();
        seal.Dispose();
    }

    private void WriteFrame(byte flags)
    {
        if (_written == 0)
        {
            Write(seal.Head);
        }

        var content = _content.WrittenSpan;
        var buffer = ArrayPool<byte>.Shared.Rent(FrameSeal.HeaderBytes + content.Length + FrameSeal.TagBytes);
        var body = buffer.AsSpan(FrameSeal.HeaderBytes, content.Length);
        if (BrotliEncoder.TryCompress(content, body, out var stored, Quality, WindowBits))
        {
            flags |= FrameSeal.Compressed;
        }
        else
        {
            content.CopyTo(body);
            stored = content.Length;
        }

        var frame = buffer.AsSpan(0, FrameSeal.HeaderBytes + stored + FrameSeal.TagBytes);
        frame[0] = flags;
        BinaryPrimitives.WriteInt32LittleEndian(frame[1..], stored);
        BinaryPrimitives.WriteInt32LittleEndian(frame[5..], content.Length);
        seal.Seal(frame);
        Write(frame);
        ArrayPool<byte>.Shared.Return(buffer);
        _content.ResetWrittenCount();
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        upload.Write(bytes);
        _written += bytes.Length;
    }
}

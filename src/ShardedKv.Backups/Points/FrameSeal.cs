using System.Buffers.Binary;
using System.Security.Cryptography;
using ShardedKv.Core.Wire;

namespace ShardedKv.Backups.Points;

/// <summary>Protects the frames of one file of a restore point, in their order: with AES-256-GCM if there is a key, and
/// with CRC-32C otherwise.</summary>
/// <remarks>A file begins with <see cref="HeadBytes"/> bytes: the text <c>skvpoint</c>, the format (1), 1 if it is
/// encrypted, the key's id and a salt of 32 bytes. Without a key, the last three are zeros. Each frame has a header
/// (flags in one byte, then the stored and the original length in four bytes each, little-endian), its stored bytes,
/// and a tag over both and the frame's number.</remarks>
internal sealed class FrameSeal : IDisposable
{
    public const int HeadBytes = SaltAt + 32;
    public const int HeaderBytes = 9;
    public const int TagBytes = 16;

    /// <summary>The most that one frame holds. A layer's frame has one row at least, and a manifest is one frame.
    /// </summary>
    public const int FrameBytesMax = 64 << 20;

    /// <summary>A flag: the stored bytes are compressed with Brotli.</summary>
    public const byte Compressed = 1;

    /// <summary>A flag: the file ends with this frame.</summary>
    public const byte Last = 2;

    private const byte Format = 1;
    private const int FormatAt = 8;
    private const int EncryptedAt = 9;
    private const int KeyIdAt = 10;
    private const int SaltAt = KeyIdAt + BackupKey.IdBytes;

    private readonly AesGcm? _cipher;
    private readonly byte[] _nonce = new byte[12];
    private long _frames;

    private FrameSeal(string name, byte[] head, BackupKey? key) =>
        (Head, _cipher) = (head, key?.CipherOf(name, head[SaltAt..], TagBytes));

    public byte[] Head { get; }

    private static ReadOnlySpan<byte> Mark => "skvpoint"u8;

    public static FrameSeal ForNewFile(string name, BackupKey? key)
    {
        var head = new byte[HeadBytes];
        Mark.CopyTo(head);
        head[FormatAt] = Format;
        if (key is not null)
        {
            head[EncryptedAt] = 1;
            key.Id.CopyTo(head, KeyIdAt);
            RandomNumberGenerator.Fill(head.AsSpan(SaltAt));
        }

        return new FrameSeal(name, head, key);
    }

    /// <param name="shownAs">The file's name in messages.</param>
    /// <exception cref="BackupException">The file is of another kind, or needs another key.</exception>
    public static FrameSeal ForFile(string name, string shownAs, byte[] head, BackupKey? key)
    {
        var isEncrypted = head[EncryptedAt] == 1;
        if (!head.AsSpan().StartsWith(Mark) || head[FormatAt] != Format
            || (!isEncrypted && head.AsSpan(EncryptedAt).ContainsAnyExcept((byte)0)))
        {
            throw new BackupDamageException(shownAs, 0, $"it is not a file of a restore point in format {Format}");
        }

        // With a key, a file without encryption is refused: anybody could have put it there.
        var fault = (isEncrypted, key) switch
        {
            (true, null) => "is encrypted, and no key was given",
            (false, not null) => "is not encrypted, but a key was given",
            (true, _) when !head.AsSpan(KeyIdAt..SaltAt).SequenceEqual(key.Id) => "was encrypted with another key",
            _ => null,
        };
        return fault is null ? new FrameSeal(name, head, key) : throw new BackupKeyException(shownAs, fault);
    }

    /// <summary>Encrypts the next frame in place, and writes its tag.</summary>
    public void Seal(Span<byte> frame)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_nonce, _frames++);
        var body = frame[HeaderBytes..^TagBytes];
        if (_cipher is null)
        {
            WriteChecksum(frame, frame[^TagBytes..]);
        }
        else
        {
            _cipher.Encrypt(_nonce, body, body, frame[^TagBytes..], frame[..HeaderBytes]);
        }
    }

    /// <summary>Checks the next frame, and decrypts it in place.</summary>
    public bool TryOpen(Span<byte> frame)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_nonce, _frames++);
        if (_cipher is null)
        {
            Span<byte> expected = stackalloc byte[TagBytes];
            WriteChecksum(frame, expected);
            return expected.SequenceEqual(frame[^TagBytes..]);
        }

        try
        {
            var body = frame[HeaderBytes..^TagBytes];
            _cipher.Decrypt(_nonce, body, frame[^TagBytes..], body, frame[..HeaderBytes]);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose() => _cipher?.Dispose();

    private void WriteChecksum(ReadOnlySpan<byte> frame, Span<byte> tag)
    {
        _nonce.CopyTo(tag);
        BinaryPrimitives.WriteUInt32LittleEndian(tag[_nonce.Length..], Crc32C.Of(frame[..^TagBytes]));
    }
}

using System.Text;

namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It decides nothing: it reads a stream, as its callers would.
/// <summary>Gives a <see cref="StrictText"/> to the parsers that read UTF-8.</summary>
internal class Utf8Stream(StrictText text) : Stream
{
    private const int CharactersAtOnce = 16 * 1024;

    private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
    private readonly char[] _characters = new char[CharactersAtOnce];
    private readonly byte[] _bytes = new byte[Encoding.UTF8.GetMaxByteCount(CharactersAtOnce)];
    private Memory<byte> _rest;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException("The stream can only be read forward.");

    public override long Position { get => Length; set => _ = Length; }

    public override int Read(byte[] buffer, int offset, int count)
    {
        while (_rest.IsEmpty && Encode(text.Read(_characters, 0, _characters.Length)))
        {
        }

        return Take(buffer.AsSpan(offset, count));
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_rest.IsEmpty && Encode(await text.ReadAsync(_characters, cancellationToken).ConfigureAwait(false)))
        {
        }

        return Take(buffer.Span);
    }

    public override long Seek(long offset, SeekOrigin origin) => Length;

    public override void SetLength(long value) => _ = Length;

    public override void Write(byte[] buffer, int offset, int count) => _ = Length;

    public override void Flush()
    {
    }

    /// <returns>False at the end of the text.</returns>
    private bool Encode(int characters)
    {
        _rest = _bytes.AsMemory(0, _encoder.GetBytes(_characters.AsSpan(0, characters), _bytes, flush: false));
        return characters > 0;
    }

    private int Take(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _rest.Length);
        _rest.Span[..count].CopyTo(buffer);
        _rest = _rest[count..];
        return count;
    }
}

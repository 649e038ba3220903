using System.Text;

namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It decides nothing: it reads a stream, as its callers would.
/// <summary>Reads a text that a user has saved: UTF-8, or what its byte order mark names. Invalid bytes throw a
/// <see cref="DecoderFallbackException"/>, whose message names their line.</summary>
/// <param name="unmarked">The encoding of a text without a byte order mark; null for UTF-8.</param>
internal sealed class StrictText(Stream bytes, Encoding? unmarked = null, int bufferBytes = 64 * 1024) : TextReader
{
    /// <summary>Stands for invalid bytes until their line is counted, because a decoder that throws would hide the
    /// lines before them. Unicode reserves both characters for a program's internal use.</summary>
    private const string Mark = "\uFDEF\uFDD0";

    private readonly StreamReader _reader =
        new(bytes, Marking(unmarked ?? Encoding.UTF8), detectEncodingFromByteOrderMarks: true, bufferBytes);

    private long _line = 1;
    private char _last;

    public static string Decode(byte[] bytes)
    {
        using var text = new StrictText(new MemoryStream(bytes), bufferBytes: 1024);
        return text.ReadToEnd();
    }

    /// <summary>For JSON, which is always UTF-8 and is parsed as bytes.</summary>
    public static ReadOnlyMemory<byte> WithoutByteOrderMark(ReadOnlyMemory<byte> utf8) =>
        utf8.Span.StartsWith(Encoding.UTF8.Preamble) ? utf8[Encoding.UTF8.Preamble.Length..] : utf8;

    public override int Read(char[] buffer, int index, int count) =>
        Check(buffer.AsSpan(index, _reader.Read(buffer, index, count)));

    public override async ValueTask<int> ReadAsync(Memory<char> buffer, CancellationToken cancellationToken = default)
    {
        var read = await _reader.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        return Check(buffer.Span[..read]);
    }

    protected override void Dispose(bool disposing)
    {
        _reader.Dispose();
        base.Dispose(disposing);
    }

    private static Encoding Marking(Encoding encoding)
    {
        var marking = (Encoding)encoding.Clone();
        marking.DecoderFallback = new DecoderReplacementFallback(Mark);
        return marking;
    }

    private int Check(ReadOnlySpan<char> read)
    {
        // An encoding that the reader has taken from a byte order mark has the usual replacement character.
        var encoding = _reader.CurrentEncoding;
        var mark = ((DecoderReplacementFallback)encoding.DecoderFallback).DefaultString;
        var invalid = _last == Mark[0] && read.StartsWith(Mark[1]) ? 0 : read.IndexOf(mark);
        if (_line == 1 && _last == 0 && read is ['\0', _, ..] or [_, '\0', ..])
        {
            throw new DecoderFallbackException("line 1 is not text, or is UTF-16 without a byte order mark");
        }

        _line += (invalid < 0 ? read : read[..invalid]).Count('\n');
        _last = read.IsEmpty ? _last : read[^1];
        return invalid < 0
            ? read.Length
            : throw new DecoderFallbackException($"line {_line} is not {encoding.WebName.ToUpperInvariant()}");
    }
}

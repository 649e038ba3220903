using System.Text.Unicode;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Cli.Import;

/// <summary>A key with its value, or with one part of a large value.</summary>
/// <param name="Part">Null: the row has the whole value.</param>
internal sealed record ImportRow(long Line, Put Put, (long Offset, long Whole)? Part = null)
{
    /// <summary>False: the next row continues its value.</summary>
    public bool EndsValue => Part is not { } part || part.Offset + Put.Value.Length == part.Whole;

    /// <summary>Its value cannot be set by a single write.</summary>
    public bool IsLarge => Part is not null || Put.Value.Length > StoreLimits.ValueBytesCeiling;

    public int Bytes => Put.Value.Length + (Part is { Offset: > 0 } ? 0 : Put.Key.Span.Length);

    public string Place => PlaceOf(Line, Put.Key.Span);

    /// <summary>How a message about a row begins.</summary>
    /// <param name="key">Empty if it is not known.</param>
    public static string PlaceOf(long line, ReadOnlySpan<byte> key) =>
        key.IsEmpty ? $"Line {line}"
        : Utf8.IsValid(key) ? $"Line {line} (key {InputRecord.Quote(key)})"
        : $"Line {line} (key 0x{Excerpt(Convert.ToHexString(key))})";

    public UsageException Wrong(string fault) => new($"{Place} {fault}.");
}

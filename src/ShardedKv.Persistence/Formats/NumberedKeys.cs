using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>Keys that end in a number, and are ordered by it.</summary>
internal readonly record struct NumberedKeys(Key Prefix)
{
    public KeyRange All => KeyRange.Prefix(Prefix);

    public Key this[long number] => Key.Of((byte[])[.. Prefix.Span, .. JournalKeys.BytesOf(Math.Max(0, number))]);

    /// <summary>Both bounds are inclusive.</summary>
    public KeyRange Between(long first, long last = long.MaxValue) =>
        new(this[first], last == long.MaxValue ? All.To : this[last + 1]);

    /// <summary>The keys among which this one is.</summary>
    public static NumberedKeys Around(Key key) => new(Key.Of(key.Memory[..^sizeof(long)]));

    public static long NumberOf(Key key) => JournalKeys.NumberOf(key.Span);
}

using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;

namespace ShardedKv.Backups.Restoring;

/// <summary>The parts of a key of a journal, a projection or a queue of reminders. The classes in the folder
/// <c>Formats</c> of <c>ShardedKv.Persistence</c> make these keys, and name their kinds.</summary>
internal readonly ref struct ApplicationKey
{
    private readonly ReadOnlySpan<byte> _space;
    private readonly ReadOnlySpan<byte> _tag;

    private ApplicationKey(ReadOnlySpan<byte> parts, int open, int close)
    {
        _space = parts[..open];
        _tag = parts[(open + 1)..close];
        Kind = (char)parts[close + 1];
        Rest = parts[(close + 2)..];
    }

    /// <summary>The letter for the kind of row. Those of projections are capitals.</summary>
    public char Kind { get; }

    /// <summary>What identifies the row among those of its kind.</summary>
    public ReadOnlySpan<byte> Rest { get; }

    public bool IsOfQueue => _space.SequenceEqual(".r"u8);

    public bool IsOfIndex => _tag.SequenceEqual("index"u8) && !IsOfQueue;

    public string Journal => Encoding.UTF8.GetString(_space);

    /// <summary>The name of the queue or the projection, if the row is of one.</summary>
    public string Name => Encoding.UTF8.GetString(_tag);

    /// <returns>False for the keys of users, collections and large values.</returns>
    public static bool TryRead(Key key, out ApplicationKey read)
    {
        var parts = ReservedKeys.Contains(key.Span) && key.Span[ReservedKeys.Prefix.Length..] is
            [PersistenceKeys.Stored or PersistenceKeys.Watchable or PersistenceKeys.Uploaded, .. var after]
            ? after
            : default;
        var (open, close) = (parts.IndexOf((byte)'{'), parts.IndexOf((byte)'}'));

        // Collections and reminders have a dot and a letter in place of a journal's name.
        var isRead = open > 0 && close > open && close + 1 < parts.Length
            && parts is not [(byte)'.', not (byte)'r', ..];
        read = isRead ? new(parts, open, close) : default;
        return isRead;
    }

    /// <returns>The collection whose definition, fence or note this is; null for other keys.</returns>
    public static string? DefinedCollectionOf(Key key) =>
        CollectionKeys.NameInDefinition(key) ?? VersionFence.NameIn(key) ?? CollectionKeys.NameInNote(key);

    /// <summary>The keys that exist while a queue is paused. Its reader watches the second one.</summary>
    public static Key[] PauseOf(string queue) =>
        [Of(PersistenceKeys.Stored, $".r{{{queue}}}g"), Of(PersistenceKeys.Watchable, $".r{{{queue}}}e")];

    private static Key Of(byte space, string rest) =>
        Key.Of((byte[])[.. ReservedKeys.Prefix, space, .. Encoding.UTF8.GetBytes(rest)]);
}

using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>One journal with its projections, one collection, or one queue of reminders. A role can have rights on it.
/// </summary>
/// <remarks>Such a grant is stored as one on a reserved prefix that no key has. Earlier releases keep it and let it
/// open nothing, so it needs no feature level, and a rollback cannot widen it.</remarks>
internal sealed record DataPart
{
    public const string JournalKind = "journal";
    public const string CollectionKind = "collection";
    public const string QueueKind = "queue";

    /// <summary>With this, an ID of 1,024 bytes still fits into a key.</summary>
    private const int CollectionBytesMax = 2_048;

    private static readonly byte[] GrantStart = [.. ReservedKeys.Prefix, .. "grant:"u8];

    private DataPart(string kind, string name) => (Kind, Name) = (kind, name);

    public string Kind { get; }

    public string Name { get; }

    /// <summary>What its keys and locks begin with.</summary>
    public IEnumerable<byte[]> KeyPrefixes => Kind switch
    {
        JournalKind => InAllSpaces(Name + "{"),
        QueueKind => InAllSpaces($"{ReminderKeys.Space}{{{Name}}}"),
        _ => PrefixesOf(new CollectionKeys(TextKeys.Of(Name))),
    };

    /// <exception cref="ArgumentException">No journal can have this name.</exception>
    public static DataPart Journal(string name) => JournalSettings.IsName(name)
        ? new(JournalKind, name)
        : throw new ArgumentException($"The name of a journal must have {JournalSettings.NameRule}.");

    /// <exception cref="ArgumentException">No collection can have this name.</exception>
    public static DataPart Collection(string name) =>
        TextKeys.Strict.GetByteCount(name) is > 0 and <= CollectionBytesMax
            ? new(CollectionKind, name)
            : throw new ArgumentException($"The name of a collection must have 1 to {CollectionBytesMax} bytes.");

    /// <exception cref="ArgumentException">No queue can have this name.</exception>
    public static DataPart Queue(string name) => new(QueueKind, TextKeys.CheckedName(name, "a queue"));

    /// <returns>Null for a grant on ordinary keys.</returns>
    public static DataPart? Of(Grant grant)
    {
        try
        {
            return !grant.Prefix.AsSpan().StartsWith(GrantStart) ? null
                : Encoding.UTF8.GetString(grant.Prefix.AsSpan(GrantStart.Length)).Split(':', 2) switch
                {
                    [JournalKind, var name] => Journal(name),
                    [CollectionKind, var name] => Collection(name),
                    [QueueKind, var name] => Queue(name),
                    _ => null,
                };
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    public Grant GrantOf(KeyRights rights) => new([.. GrantStart, .. Encoding.UTF8.GetBytes($"{Kind}:{Name}")], rights);

    /// <summary>As a message names it.</summary>
    public override string ToString() => $"the {Kind} '{QuotedText.Excerpt(Name)}'";

    private static IEnumerable<byte[]> InAllSpaces(string start) =>
        new[] { PersistenceKeys.Stored, PersistenceKeys.Watchable, PersistenceKeys.Uploaded }
            .Select(space => (byte[])[.. ReservedKeys.Prefix, space, .. Encoding.UTF8.GetBytes(start)]);

    private static byte[][] PrefixesOf(CollectionKeys keys) =>
    [
        keys.AllContents.From!.Value.Span.ToArray(),
        keys.Definition(0).Span[..^1].ToArray(),
        keys.Note(' ').Span[..^1].ToArray(),
        keys.FieldRequests.Span.ToArray(),
        VersionFence.AllOf(keys.Name).From!.Value.Span.ToArray(),
    ];
}

using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of one queue of reminders. They are part of the stored format.</summary>
/// <remarks>A queue is not partitioned. In one shard it needs one watch and one listing, its acknowledgements share a
/// log entry, and its reminders come in order. Different queues spread over the shards.</remarks>
internal sealed class ReminderKeys(string queue)
{
    public const int NameBytesMax = 1_024;

    /// <summary>It stands in place of a journal's name, which cannot have a dot.</summary>
    public const string Space = ".r";

    /// <summary>Stands between a reminder's name and an occurrence's ID in the name of an extra row.</summary>
    private const string ExtraMark = "\0occurrence:";

    private static readonly Key Start =
        Key.Of((byte[])[.. ReservedKeys.Prefix, PersistenceKeys.Stored, .. Encoding.UTF8.GetBytes(Space + "{")]);

    private readonly KeySpace _space = new(Space, queue);

    /// <summary>The lock of the process that delivers. Its name sorts after the queue's rows.</summary>
    public Key Lock { get; } = new KeySpace(Space, queue).Stored('o');

    /// <summary>An empty value for each waiting reminder, in the order of their next attempts.</summary>
    public NumberedKeys Places => new(_space.Watchable('d'));

    /// <summary>Exists while the queue is paused. It sorts among the rows, so an empty queue is listed too.</summary>
    public Key Paused => _space.Stored('g');

    /// <summary>Changes together with <see cref="Paused"/>. It follows the places, so one watch covers both.</summary>
    public Key PauseSignal => _space.Watchable('e');

    /// <summary>The name under which an occurrence has rows of its own, beside those of its reminder. They are stored
    /// as those of a reminder that fires once.</summary>
    public static string ExtraOf(string name, string occurrenceId) => name + ExtraMark + occurrenceId;

    /// <summary>The reminder to which a row belongs.</summary>
    public static string OwnerOf(string rowName) =>
        rowName.LastIndexOf(ExtraMark, StringComparison.Ordinal) is >= 0 and var end ? rowName[..end] : rowName;

    /// <summary>The waiting and failed reminders of the queues whose names begin with a prefix.</summary>
    public static KeyRange OfQueues(string prefix) =>
        KeyRange.Prefix(Key.Of((byte[])[.. Start.Span, .. Encoding.UTF8.GetBytes(prefix)]));

    public static string QueueOf(Key row) =>
        Encoding.UTF8.GetString(row.Span[Start.Span.Length..row.Span.IndexOf((byte)'}')]);

    /// <summary>Holds a <see cref="ReminderRow"/>.</summary>
    public Key Waiting(string name) => _space.Stored('n', Encoding.UTF8.GetBytes(name));

    /// <summary>Holds the <see cref="ReminderRow"/> of an occurrence that has failed.</summary>
    public Key Failed(string name) => _space.Stored('f', Encoding.UTF8.GetBytes(name));

    public Key Place(string name, ReminderRow row) => _space.Watchable(
        'd',
        [.. JournalKeys.BytesOf(row.AttemptAt), .. Encoding.UTF8.GetBytes(name), .. JournalKeys.BytesOf(row.Ticket)]);

    public static bool IsRetry(Key place) => NumberedKeys.NumberOf(place) < 0;

    public string NameOfRow(Key row) => Encoding.UTF8.GetString(row.Span[Lock.Span.Length..]);

    public string NameOfPlace(Key place) =>
        Encoding.UTF8.GetString(place.Span[(Lock.Span.Length + sizeof(long))..^sizeof(long)]);

    public long TimeOfPlace(Key place) => JournalKeys.NumberOf(place.Span[..(Lock.Span.Length + sizeof(long))]);
}

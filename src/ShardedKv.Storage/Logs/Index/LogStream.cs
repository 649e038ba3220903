using System.Text;

namespace ShardedKv.Storage.Logs.Index;

/// <summary>Holds the in-memory state of one persistence id.</summary>
/// <remarks>
/// Only the writer thread changes it after recovery. Other threads read <see cref="Events"/> and <see cref="Highest"/>,
/// so those change only under the lock of <see cref="StreamIndex"/>.
/// </remarks>
internal sealed class LogStream(string persistenceId)
{
    public string PersistenceId { get; } = persistenceId;

    public byte[] Utf8 { get; } = Encoding.UTF8.GetBytes(persistenceId);

    public EventRuns Events { get; } = new();

    /// <summary>The sequence number up to which events are deleted.</summary>
    public long Deleted { get; set; }

    /// <summary>The highest sequence number that was ever stored.</summary>
    public long Highest { get; set; }

    /// <summary>
    /// The segment that holds the latest <see cref="Format.RecordKind.State"/> record, or 0 if there is none.
    /// </summary>
    public long StateSegment { get; set; }

    public int StateBytes { get; set; }

    /// <summary>
    /// The value that <see cref="Deleted"/> will have once the batch being built is on disk. Only the writer thread
    /// uses it.
    /// </summary>
    public long PendingDeleted { get; set; }

    /// <summary>The value that <see cref="Highest"/> will have once the batch being built is on disk.</summary>
    public long PendingHighest { get; set; }

    /// <summary>
    /// Whether writes are refused because an earlier one failed, and a later one would leave a gap. Reading the highest
    /// sequence number clears the flag. Only the writer thread uses it.
    /// </summary>
    public bool IsRefused { get; set; }

    /// <summary>
    /// The last segment that has a definition of this persistence id. <see cref="DefinedAs"/> is its number in that
    /// segment. Only the writer thread uses them.
    /// </summary>
    public long DefinedIn { get; set; }

    public int DefinedAs { get; set; }
}

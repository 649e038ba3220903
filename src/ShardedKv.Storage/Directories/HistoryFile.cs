using System.Text;
using ShardedKv.Engine.Histories;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Keeps a node's <see cref="HistoryReport"/>, so that a restart forgets neither a stop nor the time of the
/// last write.</summary>
/// <remarks>A stop for another cluster also writes the mark <c>YIELDED</c>, with the ID of the cluster that goes on,
/// and counts exactly while that mark is there. Some old data directories have only the mark.</remarks>
internal static class HistoryFile
{
    private const string Name = "HISTORY";
    private const string MarkName = "YIELDED";

    /// <returns>Null if nothing was saved. A damaged file counts as missing, and a damaged mark still counts.</returns>
    /// <exception cref="IOException">The disk refused.</exception>
    public static HistoryReport? Read(string directory)
    {
        var (path, mark) = (Path.Combine(directory, Name), Path.Combine(directory, MarkName));
        var saved = File.Exists(path) && ChecksummedText.TryOpen(File.ReadAllBytes(path), out var text)
            ? HistoryReport.Decode(Convert.FromBase64String(text))
            : null;
        if (!File.Exists(mark))
        {
            return saved is not null && YieldedTo(saved) is not null ? saved with { Choice = null } : saved;
        }

        var other = new History(Guid.TryParse(File.ReadAllText(mark), out var id) ? id : Guid.Empty);
        return saved is { IsStopped: true } ? saved : (saved ?? new(new History(Guid.Empty))) with
        {
            Choice = new(new(other) { HasMajority = true }, IsStopped: true, IsAutomatic: true, Number: 0),
        };
    }

    /// <exception cref="IOException">The disk refused.</exception>
    public static void Write(string directory, HistoryReport report)
    {
        var mark = Path.Combine(directory, MarkName);
        if (YieldedTo(report) is { } other)
        {
            Durably.Replace(mark, Encoding.ASCII.GetBytes($"{other:n}\n"));
        }

        var text = $"{Convert.ToBase64String(report.Encode())}\n";
        Durably.Replace(Path.Combine(directory, Name), ChecksummedText.Seal(text));
        if (YieldedTo(report) is null && File.Exists(mark))
        {
            Patiently.Delete(mark);
            Durably.SyncDirectory(directory);
        }
    }

    private static Guid? YieldedTo(HistoryReport report) =>
        report.Choice is { IsStopped: true, Other.History.Cluster: var other } && other != report.History.Cluster
            ? other
            : null;
}

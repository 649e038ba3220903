using System.Collections.Concurrent;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Journals;

/// <summary>
/// Maps directories to the segmented logs that are open in this process. The journal plugin opens its log itself, so
/// replicas, metrics and the disk monitor find it here.
/// </summary>
internal static class OpenLogs
{
    private static readonly ConcurrentDictionary<string, SegmentedLog> Logs = new();

    public static void Add(string directory, SegmentedLog log) => Logs[Path.GetFullPath(directory)] = log;

    public static void Remove(string directory, SegmentedLog log) =>
        Logs.TryRemove(new(Path.GetFullPath(directory), log));

    /// <returns>Null if no log is open in that directory.</returns>
    public static SegmentedLog? Of(string directory) => Logs.GetValueOrDefault(Path.GetFullPath(directory));
}

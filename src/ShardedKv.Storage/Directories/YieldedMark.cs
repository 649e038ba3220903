using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Marks the data directory of a cluster that was founded by accident, so that a restart does not make it
/// serve again. The file has the ID of the cluster that goes on.</summary>
internal static class YieldedMark
{
    private const string Name = "YIELDED";

    /// <returns>Null if there is no mark. A damaged one counts, with an empty ID.</returns>
    public static ClusterId? Read(string dataDirectory) => File.Exists(PathOf(dataDirectory))
        ? new ClusterId(Guid.TryParse(File.ReadAllText(PathOf(dataDirectory)), out var id) ? id : Guid.Empty)
        : null;

    /// <exception cref="IOException">The disk refused.</exception>
    public static void Write(string dataDirectory, ClusterId established) =>
        Durably.Replace(PathOf(dataDirectory), Encoding.ASCII.GetBytes($"{established}\n"));

    private static string PathOf(string dataDirectory) => Path.Combine(Path.GetFullPath(dataDirectory), Name);
}

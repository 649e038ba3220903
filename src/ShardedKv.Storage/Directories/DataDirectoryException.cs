using ShardedKv.Storage.Files;

namespace ShardedKv.Storage;

/// <summary>A node's data directory cannot be used. The message names the path, the problem and the remedy.</summary>
public sealed class DataDirectoryException : Exception
{
    public DataDirectoryException(DataDirectoryRefusal kind, string path, string reason, string remedy, Exception? inner = null)
        : base($"Data directory '{path}': {reason}. {remedy}", inner)
    {
        Kind = kind;
        Path = path;
        Reason = reason;
        Remedy = remedy;
    }

    /// <summary>The kind of problem, for programs.</summary>
    public DataDirectoryRefusal Kind { get; }

    /// <summary>The directory, or the file in it that has the problem.</summary>
    public string Path { get; }

    /// <summary>A description of the problem, without the path and the remedy.</summary>
    public string Reason { get; }

    /// <summary>What an operator should do.</summary>
    public string Remedy { get; }

    /// <summary>True if the disk is full, in which case the same action succeeds once there is space.</summary>
    public bool IsDiskFull => FullDisk.IsMeantBy(InnerException);

    internal static DataDirectoryException Damaged(string path, string reason, Exception? inner = null) => new(
        DataDirectoryRefusal.Damaged,
        path,
        reason,
        "Do not repair it by hand. If this node's groups have a majority without it, move its data and its log aside, "
        + "and start it with empty directories. It then copies the data from the other replicas",
        inner);
}

using ShardedKv.Core.Failures;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage;

/// <summary>
/// A node's write-ahead log cannot be opened, read or written. The message names the file, the problem and the remedy.
/// </summary>
public sealed class LogException : Exception
{
    public LogException(LogFailure failure, string path, string detail, string remedy, Exception? inner = null)
        : base($"Log '{path}': {detail}. {remedy} ({failure})", inner)
    {
        Failure = failure;
        Path = path;
        Remedy = remedy;
    }

    /// <summary>The kind of problem, for programs.</summary>
    public LogFailure Failure { get; }

    /// <summary>The log's directory, or the file in it that has the problem.</summary>
    public string Path { get; }

    /// <summary>What an operator should do.</summary>
    public string Remedy { get; }

    /// <summary>The position in the file at which the damage starts, or null for other kinds of failure.</summary>
    public long? Offset { get; private init; }

    /// <summary>What the log expected to find at <see cref="Offset"/>, or null for other kinds of failure.</summary>
    public string? Expected { get; private init; }

    internal static LogException Damaged(
        string path, long offset, string expected, string found, Exception? inner = null) => new(
        LogFailure.Damaged,
        path,
        $"damage at byte {offset}: expected {expected}, found {found}",
        "The log was left unchanged. 'skv repair' reports such damage, but cannot repair it. If this node's groups "
        + "have a majority without it, move its data and its log aside, and start it with empty directories. It then "
        + "copies the data from the other replicas",
        inner)
        {
            Offset = offset,
            Expected = expected,
        };

    internal static LogException SyncFailed(string path, Exception? inner = null) => new(
        LogFailure.SyncFailed,
        path,
        "a sync failed, so the last write may be incomplete on disk",
        "Check the disk, then run 'skv repair' on the node's data directory",
        inner);

    internal static LogException Stopped(LogException cause) => new(
        LogFailure.Stopped, cause.Path, $"an earlier failure stopped it: {cause.Message}", cause.Remedy, cause);

    /// <summary>Converts an I/O failure into a <see cref="LogException"/> with a remedy.</summary>
    internal static LogException Of(Exception cause, string path) => cause switch
    {
        LogException already => already,
        _ when FullDisk.IsMeantBy(cause) => new LogException(
            LogFailure.DiskFull, path, "the disk is full, so the write was not stored",
            "Free up disk space; writes resume automatically", cause),
        _ when ResourceShortage.IsCauseOf(cause) => new LogException(
            LogFailure.InputOutput,
            path,
            $"the write was not stored: {cause.Message}",
            "Writes resume automatically when the shortage is over",
            cause),
        _ => new LogException(
            LogFailure.InputOutput, path,
            $"the disk failed, so the write was not stored: {cause.Message}", "Check the disk", cause),
    };
}

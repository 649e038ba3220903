using ShardedKv.Cli.Files;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Import;

/// <summary>Remembers how far an import has come, beside its file if it can, so that even a killed run can be resumed.
/// </summary>
/// <param name="file">Null for standard input or a pipe.</param>
/// <param name="cluster">The addresses that the rows go to.</param>
internal sealed class ImportBookmark(FileInfo? file, string cluster)
{
    private readonly ProgressFile? _saved = file is null ? null : new ProgressFile(file.FullName + ".skv-import");
    private bool _isSaved;

    public ImportPosition Position { get; private set; }

    /// <summary>It ends a message, without a full stop that could be copied with it.</summary>
    public string Advice =>
        $"To continue, run the same command with {(_isSaved ? "--resume" : $"--resume-from {Position}")}";

    /// <returns>The beginning, if no run was interrupted.</returns>
    /// <exception cref="UsageException">The earlier run cannot be continued.</exception>
    public ImportPosition Load()
    {
        if (_saved is null)
        {
            throw new UsageException(
                "--resume needs a regular file. For a pipe, use the --resume-from that the interrupted run printed.");
        }

        if (_saved.Read<Saved>() is not { } earlier)
        {
            return default;
        }

        var position = new ImportPosition(earlier.Rows, earlier.Checksum);
        return earlier.Cluster == cluster ? position : throw new UsageException(
            $"The interrupted import went to {earlier.Cluster}. Give the same --address, or import all rows without "
            + $"--resume. If it is the same cluster, use --resume-from {position}",
            ExitCode.Refused);
    }

    public void Save(ImportPosition position)
    {
        Position = position;
        if (position.Rows == 0)
        {
            Delete();
            return;
        }

        _isSaved = _saved?.TryWrite(new Saved(cluster, position.Rows, position.Checksum)) ?? false;
    }

    public void Delete() => _saved?.Delete();

    private sealed record Saved(string Cluster, long Rows, uint Checksum);
}

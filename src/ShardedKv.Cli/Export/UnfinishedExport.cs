using System.Diagnostics;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Keys;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Export;

/// <summary>The file that an export grows in, beside the one that it will replace. It outlasts an interruption, with a
/// note of how much of it is complete.</summary>
internal sealed class UnfinishedExport : IDisposable
{
    /// <summary>A killed export loses this much work. Each note costs two syncs of the disk.</summary>
    private static readonly TimeSpan NoteInterval = TimeSpan.FromSeconds(2);

    private readonly string _target;
    private readonly FileStream _file;
    private readonly ProgressFile _progress;
    private readonly Stopwatch _sinceNote = Stopwatch.StartNew();
    private Note _note;

    /// <param name="target">A regular file, which need not exist.</param>
    /// <param name="job">Describes the export, so that only the same one is resumed.</param>
    /// <exception cref="UsageException">The interrupted export is another one.</exception>
    /// <exception cref="IOException">The file cannot be written, or another export is writing it.</exception>
    public UnfinishedExport(string target, string job, bool resumes)
    {
        var path = target + ".unfinished";
        (_target, _progress) = (target, new ProgressFile(target + ".skv-export"));
        var earlier = resumes && File.Exists(path) ? _progress.Read<Note>() : null;
        if (earlier is not null && earlier.Job != job)
        {
            throw new UsageException(
                "The interrupted export had another address, range or format. Give the same options, "
                + "or start again without --resume.",
                ExitCode.Refused);
        }

        var isUsable = earlier is { Position.LastKey.Length: > 0 and <= Key.BytesMax, Length: > 0 }
            && earlier.Length <= new FileInfo(path).Length;
        _note = isUsable ? earlier! : new Note(job, 0, ExportPosition.Beginning);
        _file = isUsable ? OpenAlone(path) : Create(path);
        _file.SetLength(_note.Length);
        _file.Position = _note.Length;
    }

    public ExportPosition Position => _note.Position;

    /// <param name="position">Null if the export cannot be resumed after this text.</param>
    public async Task WriteAsync(ReadOnlyMemory<byte> text, ExportPosition? position)
    {
        await _file.WriteAsync(text).ConfigureAwait(false);
        if (position is not null)
        {
            _note = _note with { Length = _file.Position, Position = position };
            if (_sinceNote.Elapsed >= NoteInterval)
            {
                SaveNote();
            }
        }
    }

    public void Finish()
    {
        OutputFile.Complete(_file, _target);
        _progress.Delete();
    }

    /// <summary>Keeps the file if the export can be resumed from it, and deletes it otherwise.</summary>
    /// <param name="isSound">False after a failure of the disk. Only an earlier note is then relied on.</param>
    /// <returns>Whether it is kept.</returns>
    public bool Suspend(bool isSound)
    {
        if (isSound && Position.Keys > 0)
        {
            SaveNote();
        }

        if (_progress.Exists)
        {
            return true;
        }

        _file.Dispose();
        Patiently.Delete(_file.Name);
        _progress.Delete();
        return false;
    }

    public void Dispose() => _file.Dispose();

    private static FileStream OpenAlone(string path) =>
        new(path, FileMode.Open, FileAccess.Write, FileShare.None, bufferSize: 0);

    /// <summary>An old file is not reused: it may be a link, or be readable by others.</summary>
    private FileStream Create(string path)
    {
        if (File.Exists(path))
        {
            // This fails while another export is writing it.
            OpenAlone(path).Dispose();
            Patiently.Delete(path);
        }

        _progress.Delete();
        return OutputFile.Begin(path, _target);
    }

    private void SaveNote()
    {
        _sinceNote.Restart();
        _file.SyncToDisk();
        _progress.TryWrite(_note);
    }

    /// <param name="Length">Of the part of the file that is complete.</param>
    private sealed record Note(string Job, long Length, ExportPosition Position);
}

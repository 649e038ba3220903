using System.Text;
using System.Threading.Channels;
using ShardedKv.Storage.Files;

namespace ShardedKv.Node.Security.Audit;

/// <summary>Appends the audit log to a file in the background, and keeps a few older files beside it.</summary>
internal sealed class AuditFile : IAsyncDisposable
{
    private const long BytesMaxDefault = 64 << 20;
    private const int OlderFilesMax = 4;
    private const int QueuedLinesMax = 1_024;

    private readonly Channel<string> _lines = Channel.CreateBounded<string>(QueuedLinesMax);
    private readonly string _path;
    private readonly Action<string> _warn;
    private readonly long _bytesMax;
    private readonly Task _writing;

    /// <param name="warn">Gets the lines that cannot be written, so that none is lost.</param>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">The file cannot be opened.</exception>
    public AuditFile(string path, Action<string> warn, long bytesMax = BytesMaxDefault)
    {
        (_path, _warn, _bytesMax) = (path, warn, bytesMax);
        Open().Dispose();
        _writing = Task.Run(WriteAllAsync);
    }

    public void Write(string line)
    {
        if (!_lines.Writer.TryWrite(line))
        {
            _warn($"The audit file does not keep up, so its line goes here: {line}");
        }
    }

    /// <summary>Creates the file if it was moved away, and warns now if the next line could not be written.</summary>
    public void Reopen()
    {
        try
        {
            Open().Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _warn($"The audit file cannot be opened ({failure.Message}). Until it can, its lines go here.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _lines.Writer.TryComplete();
        await _writing.ConfigureAwait(false);
    }

    private async Task WriteAllAsync()
    {
        await foreach (var line in _lines.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            try
            {
                Append(line);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                _warn($"The audit file cannot be written ({failure.Message}), so its line goes here: {line}");
            }
        }
    }

    /// <summary>The file is opened for each line, so that other programs can move it away at any time.</summary>
    private void Append(string line)
    {
        if (new FileInfo(_path) is { Exists: true } full && full.Length >= _bytesMax)
        {
            foreach (var age in Enumerable.Range(1, OlderFilesMax - 1).Reverse().Where(age => File.Exists(Older(age))))
            {
                Patiently.Move(Older(age), Older(age + 1), overwrite: true);
            }

            Patiently.Move(_path, Older(1), overwrite: true);
        }

        using var file = Open();
        file.Write(Encoding.UTF8.GetBytes(line + "\n"));
    }

    private string Older(int age) => $"{_path}.{age}";

    private FileStream Open()
    {
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        }

        var isNew = !File.Exists(_path);
        var file = new FileStream(_path, options);
        if (isNew)
        {
            PrivateFiles.GiveToDirectorysOwner(_path);
        }

        return file;
    }
}

namespace ShardedKv.Storage.Logs.Disk;

/// <summary>Keeps deleted files open for a moment, and closes them one by one on another thread.</summary>
/// <remarks>A file's space is freed when it is closed. That takes about 40 ms for a segment, and on a file system that
/// discards freed blocks it holds up every sync meanwhile. The pause before each file is random, because the nodes of a
/// group delete their segments at the same moment, and may share a disk.</remarks>
/// <param name="pauseMax">The longest pause before a file is closed.</param>
internal sealed class DeletedFiles(TimeSpan pauseMax)
{
    /// <summary>A further file is closed at once.</summary>
    public const int OpenMax = 4;

    private readonly Queue<IDisposable> open = [];
    private bool isClosing;

    public void Add(IDisposable file)
    {
        lock (open)
        {
            if (open.Count < OpenMax && (isClosing || TryStartClosing()))
            {
                open.Enqueue(file);
                return;
            }
        }

        file.Dispose();
    }

    /// <summary>Frees their space now, on the caller's thread.</summary>
    public void CloseAll()
    {
        while (Take(endsIfEmpty: false) is { } file)
        {
            file.Dispose();
        }
    }

    private bool TryStartClosing()
    {
        try
        {
            new Thread(CloseOneByOne) { IsBackground = true, Name = "log-deleter" }.Start();
            isClosing = true;
        }
        catch (OutOfMemoryException)
        {
            // That is how the runtime reports that it cannot start a thread.
        }

        return isClosing;
    }

    private void CloseOneByOne()
    {
        IDisposable? file;
        do
        {
            Thread.Sleep(pauseMax * (0.1 + (0.9 * Random.Shared.NextDouble())));
            file = Take(endsIfEmpty: true);
            file?.Dispose();
        }
        while (file is not null);
    }

    private IDisposable? Take(bool endsIfEmpty)
    {
        lock (open)
        {
            isClosing &= open.Count > 0 || !endsIfEmpty;
            return open.TryDequeue(out var file) ? file : null;
        }
    }
}

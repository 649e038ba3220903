namespace ShardedKv.Storage.Logs.Disk;

/// <summary>Keeps deleted files open for a moment, and frees their space in small steps on another thread.</summary>
/// <remarks>A file system that discards freed blocks holds up every sync meanwhile. For a whole segment that can take
/// over 100 ms, and for one step a few.</remarks>
/// <param name="pause">The time between two steps.</param>
internal sealed class DeletedFiles(TimeSpan pause)
{
    /// <summary>The maximum number of deleted files that are kept open. Any further file is closed at once.</summary>
    public const int OpenMax = 4;

    public const int StepBytes = 4 << 20;

    private readonly Queue<ILogFile> open = [];
    private bool isFreeing;

    /// <param name="file">A writable file that has already been deleted. It must have no other hard link, because
    /// this class truncates it. This class also disposes of it.</param>
    public void Add(ILogFile file)
    {
        lock (open)
        {
            if (open.Count < OpenMax && (isFreeing || TryStartFreeing()))
            {
                open.Enqueue(file);
                return;
            }
        }

        file.Dispose();
    }

    /// <summary>Frees the space of all deleted files now, on the caller's thread.</summary>
    public void CloseAll()
    {
        lock (open)
        {
            while (open.TryDequeue(out var file))
            {
                file.Dispose();
            }
        }
    }

    private static bool TryShorten(ILogFile file)
    {
        try
        {
            var rest = file.Length - StepBytes;
            if (rest > 0)
            {
                file.SetLength(rest);
            }

            return rest > 0;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Closing the file frees its space all the same.
            return false;
        }
    }

    private bool TryStartFreeing()
    {
        try
        {
            new Thread(FreeStepByStep) { IsBackground = true, Name = "log-deleter" }.Start();
            isFreeing = true;
        }
        catch (OutOfMemoryException)
        {
            // That is how the runtime reports that it cannot start a thread.
        }

        return isFreeing;
    }

    private void FreeStepByStep()
    {
        do
        {
            Thread.Sleep(pause);
        }
        while (Step());
    }

    /// <returns>False if no file is left to free.</returns>
    private bool Step()
    {
        lock (open)
        {
            if (open.TryPeek(out var file) && !TryShorten(file))
            {
                open.Dequeue().Dispose();
            }

            return isFreeing = open.Count > 0;
        }
    }
}

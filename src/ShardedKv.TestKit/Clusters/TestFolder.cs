namespace ShardedKv.TestKit.Clusters;

/// <summary>A folder among the system's temporary ones, for as long as it is held. One that a killed process left behind goes with a later test's start.</summary>
internal sealed class TestFolder : IDisposable
{
    private const string Prefix = "sharded-kv-test-";
    private const string LockName = "in-use";
    private const int TriesMax = 20;

    /// <summary>A folder is younger than this while its lock is being taken.</summary>
    private static readonly TimeSpan SettlingMax = TimeSpan.FromMinutes(10);

    private readonly FileStream _lock;

    public TestFolder()
    {
        Sweep();
        Path = Directory.CreateTempSubdirectory(Prefix).FullName;
        _lock = Lock(Path);

        // Nobody disposes of a host whose program has thrown.
        AppDomain.CurrentDomain.ProcessExit += OnExit;
    }

    public string Path { get; }

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        _lock.Dispose();
        Delete(Path);
    }

    private void OnExit(object? sender, EventArgs arguments) => Dispose();

    private static FileStream Lock(string folder) =>
        new(System.IO.Path.Combine(folder, LockName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);

    private static void Sweep()
    {
        foreach (var folder in Directory.EnumerateDirectories(System.IO.Path.GetTempPath(), $"{Prefix}*"))
        {
            if (DateTime.UtcNow - Directory.GetCreationTimeUtc(folder) < SettlingMax)
            {
                continue;
            }

            try
            {
                Lock(folder).Dispose();
                Delete(folder);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // Somebody uses it, or it is another user's.
            }
        }
    }

    /// <summary>A thread that still writes may add a file meanwhile, and some systems keep open ones.</summary>
    private static void Delete(string folder)
    {
        for (var tries = 1; Directory.Exists(folder); tries++)
        {
            try
            {
                Directory.Delete(folder, recursive: true);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                if (tries == TriesMax)
                {
                    // Harmless: a later start tries again.
                    return;
                }

                // A process that has just ended lets go of its files in a moment. Disposing has no task to wait in.
                Thread.Sleep(10);
            }
        }
    }
}

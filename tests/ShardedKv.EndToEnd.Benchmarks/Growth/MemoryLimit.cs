using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Growth;

/// <summary>A control group below this process's own that limits memory, the page cache included.</summary>
internal sealed class MemoryLimit : IDisposable
{
    private MemoryLimit(string directory) => Directory = directory;

    public string Directory { get; }

    /// <returns>Null if this process may not create one.</returns>
    public static MemoryLimit? TryCreate(long bytes)
    {
        var groups = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)).ToList();
        var (parent, file) = groups.Find(group => group[1] == "memory") is { } first
            ? ("/sys/fs/cgroup/memory" + first[2], "memory.limit_in_bytes")
            : ("/sys/fs/cgroup" + groups[^1][2], "memory.max");
        var limit = new MemoryLimit(Path.Combine(parent, $"skv-growth-{Environment.ProcessId}"));
        try
        {
            System.IO.Directory.CreateDirectory(limit.Directory);
            File.WriteAllText(Path.Combine(limit.Directory, file), $"{bytes}");
            return limit;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            limit.Dispose();
            return null;
        }
    }

    /// <summary>Pages that are cached already would not count for the group.</summary>
    public static void DropFromPageCache(string directory)
    {
        using var drop = Process.Start(
            "find", [directory, "-type", "f", "-exec", "dd", "if={}", "iflag=nocache", "count=0", "status=none", ";"]);
        drop.WaitForExit();
    }

    public void Dispose()
    {
        if (System.IO.Directory.Exists(Directory))
        {
            System.IO.Directory.Delete(Directory);
        }
    }
}

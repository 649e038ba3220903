namespace ShardedKv.Testing.Processes;

/// <summary>A machine whose clock is wrong: libfaketime tells a node's process another date, and leaves alone what counts the time that passes.</summary>
public sealed class FakedClock
{
    private readonly string _file;

    /// <param name="file">Says how far it is off; its folder is made.</param>
    /// <param name="offset">As in <see cref="Set"/>.</param>
    public FakedClock(string file, string offset)
    {
        _file = file;
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        Set(offset);
    }

    /// <summary>Null: libfaketime is missing.</summary>
    public static string? Library { get; } = Directory.Exists("/usr/lib")
        ? Directory.EnumerateDirectories("/usr/lib").Select(directory => Path.Combine(directory, "faketime", "libfaketime.so.1")).FirstOrDefault(File.Exists)
        : null;

    /// <summary>Variables of the process that is to see it.</summary>
    public IEnumerable<KeyValuePair<string, string>> Environment =>
    [
        new("LD_PRELOAD", Library ?? throw new InvalidOperationException("libfaketime is missing")),
        new("FAKETIME_TIMESTAMP_FILE", _file),
        new("FAKETIME_CACHE_DURATION", "1"),
        new("FAKETIME_DONT_FAKE_MONOTONIC", "1"),

        // It mends waits of an old C library, and makes each of .NET's some tens of milliseconds longer.
        new("FAKETIME_FORCE_MONOTONIC_FIX", "0"),
    ];

    /// <summary>Sets the clock; a process that runs sees it within a second.</summary>
    /// <param name="offset">As faketime takes it: +3h, -5d.</param>
    public void Set(string offset)
    {
        File.WriteAllText($"{_file}.new", $"{offset}\n");
        File.Move($"{_file}.new", _file, overwrite: true);
    }
}

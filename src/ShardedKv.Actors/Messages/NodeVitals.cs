using System.Diagnostics;
using System.Reflection;
using ShardedKv.Actors.Status;

namespace ShardedKv.Actors.Messages;

/// <summary>What a node reports of its program and its machine. The members are as in <see cref="NodeRow"/>.</summary>
internal sealed record NodeVitals(string Version, long UptimeMs, long? DiskFreeBytes, long? DiskBytes, long MemoryBytes)
{
    private static readonly string OwnVersion = Shorten(
        Versioned.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown");

    /// <summary>A library names its commit only when it is packed or published, but <c>skv</c> always does.</summary>
    private static Assembly Versioned =>
        Assembly.GetEntryAssembly() is { } program && program.GetName().Name == "skv"
            ? program
            : typeof(NodeVitals).Assembly;

    /// <param name="startedAt">As <see cref="Stopwatch"/> counts.</param>
    public static NodeVitals Measure(long startedAt, long? diskFreeBytes, long? diskBytes) => new(
        OwnVersion,
        (long)Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds,
        diskFreeBytes,
        diskBytes,
        Environment.WorkingSet);

    /// <summary>Keeps the first seven digits of the commit, by which the manual names versions.</summary>
    private static string Shorten(string version) => version.Split('+') is [var number, { Length: >= 40 } commit]
        ? $"{number}+{commit[..7]}{commit[40..]}"
        : version;
}

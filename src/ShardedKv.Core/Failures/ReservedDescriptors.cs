namespace ShardedKv.Core.Failures;

/// <summary>File descriptors that the process has closed for now, and must be able to open again at any time. They
/// are counted for the whole process, as its limit is. Thread-safe.</summary>
internal static class ReservedDescriptors
{
    private static long count;

    public static long Count => Interlocked.Read(ref count);

    /// <param name="descriptors">Negative to give them up.</param>
    public static void Add(long descriptors) => Interlocked.Add(ref count, descriptors);
}

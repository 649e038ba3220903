using System.Reflection;
using System.Runtime.InteropServices;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Loads RocksDB's native library, once in a process.</summary>
internal static class RocksLibrary
{
    /// <summary>The package has a second build for Linux systems with musl, such as Alpine.</summary>
    private static readonly string FileName =
        RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal)
            ? "rocksdb-musl"
            : RocksNative.Name;

    private static readonly Lazy<string?> Loading = new(Load);

    /// <summary>Why the library cannot be used in this process; null if it can.</summary>
    public static string? Problem => Loading.Value;

    /// <exception cref="StoreException">The library cannot be loaded.</exception>
    public static void Require(string path)
    {
        if (Problem is { } problem)
        {
            throw new StoreException(
                StoreFailure.UnknownFormat, path, $"The store needs RocksDB's native library: {problem}");
        }
    }

    private static string TooOld(string reason) =>
        $"the library '{FileName}' that was found is too old; {reason}. Another package or the system has brought its "
        + "own build under that name. Update it, or set ExcludeAssets=\"native\" on the reference to that package";

    private static string? Load()
    {
        var assembly = typeof(RocksLibrary).Assembly;
        try
        {
            var library = NativeLibrary.Load(FileName, assembly, DllImportSearchPath.AssemblyDirectory);

            // An older RocksDB that is installed on the system must be refused now, not in the middle of a write.
            foreach (var function in typeof(RocksNative).GetMethods(BindingFlags.Public | BindingFlags.Static))
            {
                if (!NativeLibrary.TryGetExport(library, function.Name, out _))
                {
                    return TooOld($"it lacks {function.Name}");
                }
            }

            NativeLibrary.SetDllImportResolver(assembly, (name, _, _) => name == RocksNative.Name ? library : 0);
            return RocksOptions.Refusal() is { } refusal ? TooOld($"it refuses an option: {refusal}") : null;
        }
        catch (Exception failure) when (failure is DllNotFoundException or BadImageFormatException)
        {
            // The runtime's message lists every path that it tried. One that exists says most about the cause.
            // The operating system's loader gives no error code, only this text.
            var tried = failure.Message.Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1);
            var cause = tried.FirstOrDefault(line => !line.Contains("No such file", StringComparison.Ordinal));
            return $"the library '{FileName}' cannot be loaded on {RuntimeInformation.RuntimeIdentifier} "
                + $"({cause?.Trim() ?? "it, or a library that it needs, was not found"})";
        }
    }
}

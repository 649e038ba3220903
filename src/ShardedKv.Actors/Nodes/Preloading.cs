using System.Reflection;
using System.Security.Cryptography;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Nodes;

/// <summary>Loads at a node's start the libraries that .NET would load at their first use.</summary>
/// <remarks>
/// Loading needs a file descriptor, and the runtime remembers a failed load or type initializer until the process ends.
/// Code that first runs during a shortage, such as the handling of that shortage, would stay broken. Indirect
/// references are not loaded, because each assembly keeps two descriptors open.
/// </remarks>
internal static class Preloading
{
    private static readonly string[] WithTheirReferences =
    [
        "ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Engine", "ShardedKv.Storage", "ShardedKv.Backups",
        "ShardedKv.Actors", "Akka", "Akka.Persistence", "Akka.Remote", "Google.Protobuf", "Microsoft.Data.Sqlite",
        "System.Text.Json", "System.Net.Sockets", "System.Diagnostics.StackTrace", "System.Reflection.Metadata",
    ];

    private static readonly string[] OnlyForSql = ["Akka.Persistence.Sql", "Akka.Streams", "linq2db", "Npgsql"];

    public static void Run(JournalKind journal)
    {
        var skipped = journal == JournalKind.Sqlite || journal == JournalKind.PostgreSql ? [] : OnlyForSql;
        foreach (var name in WithTheirReferences.Concat(OnlyForSql.Except(skipped)))
        {
            foreach (var reference in Load(new AssemblyName(name))?.GetReferencedAssemblies() ?? [])
            {
                if (!skipped.Contains(reference.Name))
                {
                    Load(reference);
                }
            }
        }

        // The system's cryptographic library is opened by a type initializer.
        _ = SHA256.HashData([]);
    }

    /// <returns>Null if the application was published without the assembly, and so never uses it.</returns>
    private static Assembly? Load(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (Exception failure) when (failure is FileNotFoundException or FileLoadException)
        {
            return null;
        }
    }
}

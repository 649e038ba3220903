using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Holds a read-only node's <see cref="StandbyRecord"/>. A file that cannot be read counts as empty.</summary>
internal static class ContactsFile
{
    private const string Name = "CONTACTS";

    public static StandbyRecord Read(string dataDirectory, DirectoryId owner)
    {
        var path = Path.Combine(dataDirectory, Name);
        try
        {
            return File.Exists(path) ? StandbyRecord.Decode(File.ReadAllText(path), owner) : StandbyRecord.Empty;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return StandbyRecord.Empty;
        }
    }

    /// <exception cref="IOException">The disk refused.</exception>
    public static void Write(string dataDirectory, DirectoryId owner, StandbyRecord record) =>
        Durably.Replace(Path.Combine(dataDirectory, Name), Encoding.UTF8.GetBytes(record.Encode(owner)));
}

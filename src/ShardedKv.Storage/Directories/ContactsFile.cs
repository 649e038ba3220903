using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Records when a read-only node last heard from each voter. Each line has a time in milliseconds since 1970
/// and a node's name. The times only inform a recovery's plan, so whatever cannot be read counts as unknown.</summary>
internal static class ContactsFile
{
    private const string Name = "CONTACTS";

    private static readonly long TimeMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    public static ImmutableDictionary<string, long> Read(string dataDirectory)
    {
        var contacts = ImmutableDictionary.CreateBuilder<string, long>();
        foreach (var line in Lines(Path.Combine(dataDirectory, Name)))
        {
            if (line.Split(' ', 2) is [var text, var node]
                && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var time)
                && time <= TimeMax)
            {
                contacts[node] = time;
            }
        }

        return contacts.ToImmutable();
    }

    /// <exception cref="IOException">The disk refused.</exception>
    public static void Write(string dataDirectory, IReadOnlyDictionary<string, long> contacts)
    {
        var lines = contacts.Select(one => string.Create(CultureInfo.InvariantCulture, $"{one.Value} {one.Key}\n"));
        Durably.Replace(Path.Combine(dataDirectory, Name), Encoding.UTF8.GetBytes(string.Concat(lines)));
    }

    private static string[] Lines(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}

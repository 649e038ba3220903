using System.Globalization;
using System.Text.RegularExpressions;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.RocksDb;

/// <summary>The files that a flush writes. They stay until the database has ingested them.</summary>
/// <remarks>When RocksDB cannot sync its list of files, it deletes its own links to the files that it was ingesting,
/// although the list may name them on the disk. The store would then open as damaged, so they are restored from here.
/// The list has each file's unique id, so no other file can pass for one of them.</remarks>
internal static partial class FlushFiles
{
    /// <summary>The most files that one flush may write.</summary>
    public const int CountMax = 100;

    private const string Prefix = "flushing-";

    /// <param name="place">In the order of the ingestion, from 0, and below <see cref="CountMax"/>.</param>
    public static string In(string database, int place) => Path.Combine(database, $"{Prefix}{place:d2}");

    public static string[] Left(string database) =>
        [.. Directory.GetFiles(database, Prefix + "*").Order(StringComparer.Ordinal)];

    public static void Delete(string database) => Array.ForEach(Left(database), TableFile.Unlink);

    /// <summary>Opens a database, and restores the files of a flush that it names and lacks.</summary>
    public static RocksDatabase OpenDatabase(string path, Func<RocksDatabase> open)
    {
        try
        {
            return open();
        }
        catch (StoreException damage) when (damage.Failure == StoreFailure.Corrupt
            && TableName().Matches(damage.Message).LastOrDefault() is { } missing)
        {
            // The files got consecutive numbers, and the error does not say which of them it names.
            var (files, number) = (Left(path), long.Parse(missing.Groups[1].Value, CultureInfo.InvariantCulture));
            for (var place = 0; place < files.Length; place++)
            {
                if (TryOpenWith(files, number - place, path, open) is { } database)
                {
                    return database;
                }
            }

            throw;
        }
    }

    private static RocksDatabase? TryOpenWith(string[] files, long firstNumber, string path, Func<RocksDatabase> open)
    {
        string[] names = [.. files.Select((_, place) => Path.Combine(path, $"{firstNumber + place:d6}.sst"))];
        if (names.Any(File.Exists))
        {
            return null;
        }

        try
        {
            foreach (var (file, name) in files.Zip(names))
            {
                Durably.Replace(name, File.ReadAllBytes(file));
            }

            return open();
        }
        catch (Exception failure) when (failure is StoreException or IOException)
        {
            Array.ForEach(names, Patiently.Delete);
            if (failure is StoreException { Failure: StoreFailure.Corrupt })
            {
                return null;
            }

            throw;
        }
    }

    [GeneratedRegex(@"(\d{6,18})\.sst")]
    private static partial Regex TableName();
}

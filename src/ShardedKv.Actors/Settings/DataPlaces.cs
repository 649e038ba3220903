using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Settings;

/// <summary>Finds a directory of data whose path depends on the surroundings of the process.</summary>
/// <remarks>
/// Earlier releases chose other places, and the one that has data stays in use. No place can be derived that is the
/// same for every user, home and working directory. So a note beside the program says where its data is, and a start
/// that would begin empty elsewhere is refused. As a rule the note is not followed, because installations can share a
/// program.
/// </remarks>
/// <param name="Owner">Tells the applications and nodes apart that run from one program folder.</param>
/// <param name="ContentRoot">Where relative paths begin.</param>
internal sealed record DataPlaces(string Owner, string ContentRoot, string WorkingDirectory, string ProgramFolder)
{
    /// <summary>Without a host, relative paths begin at the working directory.</summary>
    public static DataPlaces Of(ActorSystem system)
    {
        // A process whose working directory was deleted can still use full paths.
        var working = Try(() => Environment.CurrentDirectory) ?? "";
        var node = system.Settings.Config.GetString("sharded-kv.node.name", "");
        return new($"{system.Name}/{node}", working, working, AppContext.BaseDirectory);
    }

    /// <summary>Finds the directory that a setting names.</summary>
    /// <exception cref="SettingsException">The path cannot be expanded, or it is not safe to choose.</exception>
    public string Find(string setting, string text, Func<string, bool> hasData)
    {
        var path = PathSettings.Expand(setting, text);
        if (text.Length == 0 || Path.IsPathFullyQualified(text) || GivenPath.Of(text).Warning is not null)
        {
            return path;
        }

        // A content root that is not simply the working directory has been chosen, and another one means other data.
        var meant = Path.GetFullPath(path, ContentRoot);
        var isChosen = !Path.IsPathRooted(path) && RealPath(ContentRoot) != RealPath(WorkingDirectory);
        string[] places = [meant, Path.GetFullPath(path, WorkingDirectory)];
        return Choose(setting, isChosen ? meant : text, places.Where(hasData), () => meant, hasData);
    }

    /// <param name="key">Is the same at all starts that mean the same data.</param>
    /// <param name="used">The places that have data.</param>
    /// <param name="fresh">Gives the place for new data.</param>
    /// <param name="follows">Whether a noted place can be used although the surroundings no longer lead there.</param>
    /// <exception cref="SettingsException">Several places have data, or none has and the noted one does.</exception>
    public string Choose(
        string setting,
        string key,
        IEnumerable<string> used,
        Func<string> fresh,
        Func<string, bool> hasData,
        Func<string, bool>? follows = null)
    {
        var name = SHA256.HashData(Encoding.UTF8.GetBytes($"{Owner}\n{setting}\n{key}"));
        var note = Path.Combine(ProgramFolder, $".sharded-kv-{Convert.ToHexStringLower(name, 0, 8)}");
        var noted = File.Exists(note) ? Try(() => File.ReadAllText(note)) : null;
        var place = used.DistinctBy(RealPath).ToArray() switch
        {
            [var only] => only,
            [var one, var other, ..] => throw new SettingsException(
                setting,
                $"could mean '{one}' or '{other}', and both have data. Set it to the full path of the one to use"),
            [] when noted is { Length: > 0 } && follows?.Invoke(noted) == true && hasData(noted) => noted,
            [] when noted is { Length: > 0 } && (IsForbidden(noted) || hasData(noted)) => throw new SettingsException(
                setting,
                $"leads to a place without data, but this program has kept its data in '{noted}'. The working "
                + "directory, the user or the home directory has changed. Set it to the full path of the directory "
                + $"to use, or delete '{note}' to start empty"),
            [] => fresh(),
        };
        if (place != (noted ?? key))
        {
            Try(() =>
            {
                File.WriteAllText(note, place);
                return note;
            });
        }

        return place;
    }

    /// <summary>Another user's data cannot be seen, but is probably there.</summary>
    private static bool IsForbidden(string directory)
    {
        try
        {
            _ = Directory.EnumerateFileSystemEntries(directory).Any();
            return false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure is UnauthorizedAccessException;
        }
    }

    /// <summary>A content root is often a symbolic link to the working directory.</summary>
    private static string RealPath(string directory) => Try(() => OperatingSystem.IsWindows()
        ? WithoutLinks(Path.TrimEndingDirectorySeparator(directory)).ToUpperInvariant()
        : UnixFiles.RealPath(directory)) ?? directory;

    private static string WithoutLinks(string directory) => Path.GetDirectoryName(directory) is { } parent
        ? Directory.ResolveLinkTarget(directory, returnFinalTarget: true)?.FullName
            ?? Path.Join(WithoutLinks(parent), Path.GetFileName(directory))
        : directory;

    /// <returns>Null if it fails. A program's folder may well be read-only.</returns>
    private static string? Try(Func<string> use)
    {
        try
        {
            return use();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

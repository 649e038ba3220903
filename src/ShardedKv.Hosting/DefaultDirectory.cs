using ShardedKv.Actors.Settings;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Hosting;

/// <summary>The data directory of a node whose settings name none.</summary>
/// <param name="LocalData">The user's folder for applications' data, which need not exist. Empty if the user has none.
/// </param>
internal sealed record DefaultDirectory(DataPlaces Places, string LocalData, string Application)
{
    private const string Name = "sharded-kv";

    /// <summary>Earlier releases used it whenever <see cref="LocalData"/> did not exist.</summary>
    private string InContentRoot => Path.Combine(Places.ContentRoot, $"{Name}-data");

    private string? Folder => LocalData.Length > 0
        ? Path.Combine(LocalData, string.Concat(Application.Split(Path.GetInvalidFileNameChars())))
        : null;

    /// <param name="node">The name in the settings, if they have one. A default name is no part of the path, because it
    /// changes with the machine's name and the port.</param>
    /// <exception cref="SettingsException">It is not safe to choose.</exception>
    public string Of(string? node)
    {
        string[] ofAnyNode = [PlaceOf(null), InContentRoot];
        var ofNamedNodes = (Directory.Exists(Folder) ? Directory.GetDirectories(Folder, $"{Name}-*") : [])
            .Where(path => path == PlaceOf(DataDirectory.NodeIn(path)?.Value ?? node));
        string[] used = [.. ofAnyNode.Union(ofNamedNodes.Order()).Where(DataDirectory.IsUsed)];
        string[] own = [.. used.Where(path => node is null || DataDirectory.NodeIn(path)?.Value == node)];
        if (own.Length == 0 && Array.Find(used, path => !DataDirectory.IsLocked(path)) is { } idle)
        {
            throw new SettingsException(
                PathSettings.DataDirectory,
                $"is not set, and the node '{node}' has no data, but '{idle}' has that of a node that is not running. "
                + "If this is that node, give it its earlier name. Otherwise set a directory for it");
        }

        // An empty directory that is there already may be a container's volume. Data that lies in an earlier content
        // root stays in use, but that in another user's folder is not this user's.
        return Places.Choose(
            PathSettings.DataDirectory,
            key: "",
            own,
            () => ofAnyNode.Except(used).FirstOrDefault(Directory.Exists) ?? New(node),
            DataDirectory.IsUsed,
            follows: noted => Path.GetFileName(noted) == Path.GetFileName(InContentRoot));
    }

    private string PlaceOf(string? node) =>
        Folder is null ? InContentRoot : Path.Combine(Folder, node is null ? Name : $"{Name}-{node}");

    private string New(string? node)
    {
        try
        {
            Directory.CreateDirectory(Folder ?? Places.ContentRoot);
            return PlaceOf(node);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The users of many containers and services have no home that they can write to.
            return InContentRoot;
        }
    }
}

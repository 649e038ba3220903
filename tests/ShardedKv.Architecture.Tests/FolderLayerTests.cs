namespace ShardedKv.Architecture.Tests;

/// <summary>The folders of a project from the lowest to the highest: each names only types of its own row and of those before it. Folders in one row are one
/// subject. A folder that finds no place without a circle holds two subjects, or a file that belongs elsewhere.</summary>
/// <remarks>A file's folder says where it belongs, and its namespace what programs call it: a public type keeps its namespace wherever the file goes. Raft has no table:
/// its parts share one replica's state, as etcd's do.</remarks>
public sealed class FolderLayerTests
{
    private static readonly Dictionary<string, string[][]> Layers = new(StringComparer.Ordinal)
    {
        ["ShardedKv.Core"] =
        [
            ["Failures"], ["Wire"], ["Keys"], ["Configurations"], ["Requests"], ["Objects"], ["Typed"], ["Status"],
            ["Operations"], ["Access"], ["Http"],
        ],
        ["ShardedKv.Engine"] =
        [
            ["Store"], ["Integrity"], ["Formats"], ["Sessions"], ["Backups"], ["Groups", "HandOff"],
            ["Meta"], ["Bootstrap"], ["Snapshots"], ["Life"], ["Controller"], ["Members"], ["Replicas"],
            ["Admission", "Routing"], ["Nodes"],
        ],
        ["ShardedKv.Storage"] = [["Files"], ["Memory", "Sqlite", "RocksDb"], ["Stores"], ["Scrubs"], ["Directories"], ["Logs"], ["Snapshots"]],
        ["ShardedKv.Backups"] = [[""], ["Targets"], ["Points", "Single"], ["Writing"], ["Restoring"], ["Scheduling"]],
    };

    public static TheoryData<string> Projects() => new(Layers.Keys);

    [Fact]
    public void Every_file_of_a_feature_has_the_features_namespace() => Assert.All(NamedType.Features, feature =>
        Assert.All(
            Directory.GetFiles(
                Path.Combine(NamedType.RootOf("ShardedKv.Engine"), feature), "*.cs", SearchOption.AllDirectories),
            file => Assert.Contains($"namespace ShardedKv.Engine.{feature};", File.ReadLines(file))));

    [Theory, MemberData(nameof(Projects))]
    public void A_folder_names_only_types_of_the_layers_below_it(string project)
    {
        var layers = Layers[project];

        var upward = FolderUse.Of(project).Where(use => LayerOf(use.To) > LayerOf(use.From));

        Assert.Empty(upward);

        int LayerOf(string folder) => Array.FindIndex(layers, row => row.Contains(folder)) is var layer and >= 0
            ? layer
            : throw new InvalidOperationException($"the folder {folder} of {project} is not in the table of layers");
    }
}

namespace ShardedKv.Architecture.Tests;

/// <summary>The folders of each project from the lowest to the highest. A folder may name only the types of its own row
/// and of the rows before it. Folders in one row are one subject.</summary>
/// <remarks>If a folder fits nowhere without a cycle, it holds two subjects, or a file that belongs elsewhere. Raft has
/// no table, because its parts share one replica's state, and Http has none, because it is one subject.</remarks>
public sealed class FolderLayerTests
{
    private static readonly Dictionary<string, string[][]> Layers = new(StringComparer.Ordinal)
    {
        ["ShardedKv.Core"] =
        [
            ["Failures"], ["Wire"], ["Keys"], ["Configurations"], ["Requests"], ["Objects"], ["Values"], ["Typed"],
            ["Collections", "Queries", "Lookups", "Upkeep"], ["Recoveries"], ["Status"], ["Health"], ["Operations"],
            ["Security"],
        ],
        ["ShardedKv.Engine"] =
        [
            ["Network"], ["Store"], ["Integrity"], ["Formats"], ["Sessions"], ["Backups"], ["Groups", "HandOff"],
            ["Meta"], ["Bootstrap", "Histories"], ["Snapshots"], ["Drivers"], ["Controller"], ["Members"], ["Replicas"],
            ["Admission", "Routing"], ["Nodes"],
        ],
        ["ShardedKv.Storage"] = [["Files"], ["Memory", "Sqlite", "RocksDb"], ["Stores"], ["Scrubs"], ["Directories"], ["Logs"], ["Snapshots"]],
        ["ShardedKv.Backups"] = [[""], ["Targets"], ["Points", "Single"], ["Writing"], ["Restoring"], ["Scheduling"]],
        // The extension is the one object that the services in its row call, and it also creates them.
        ["ShardedKv.Actors"] =
        [
            ["Time", "Scheduling"], ["Metrics"], ["AkkaAdapter", "Settings", "Memory"], ["Certificates"],
            ["Links", "Threads"], ["Remoting"], ["Messages"], ["Traces"], ["Peers"], ["Serialization"], ["Placements"],
            ["Stores"],
            ["Security"], ["Journals"], ["Integrity"], ["Replicas", "HandOff", "Snapshots", "Exports", "Scrubs"],
            ["Regions"], ["Controller", "Status"], ["Nodes"], ["Formation"], ["Discovery"], ["Clients"],
            ["", "Backups", "Administration"], ["Typed"],
        ],
        // A request carries its caller, and a login is read from a request, so Http and Security are one row.
        ["ShardedKv.Node"] =
        [
            [""], ["Scheduling"], ["Telemetry"], ["Metrics"], ["Door"], ["Framing", "Admission"], ["Certificates"],
            ["Http", "Security"], ["OpenApi"], ["Data"], ["Endpoints"], ["Server"], ["Settings"], ["Hosting"],
        ],
        ["ShardedKv.Cli"] =
        [
            ["Terminal"], ["Options"], ["Files"], ["Progress"], ["Hosting"], ["Certificates"], ["Credentials"],
            ["Verbs"], ["Keys"], ["Operations"], ["Security"], ["Backups"], ["Recoveries"], ["Bench"], ["Inspection"],
            ["Persistence"], ["Import", "Export"], ["Up"], ["Completion"], [""],
        ],
    };

    public static TheoryData<string> Projects() => new(Layers.Keys);

    [Theory, MemberData(nameof(Projects))]
    public void A_folder_names_only_types_of_the_layers_below_it(string project)
    {
        var layers = Layers[project];

        var upward = FolderUse.Of(project, (from, to) => LayerOf(to) > LayerOf(from));

        Assert.Empty(upward);

        int LayerOf(string folder) => Array.FindIndex(layers, row => row.Contains(folder)) is var layer and >= 0
            ? layer
            : throw new InvalidOperationException($"the folder {folder} of {project} is not in the table of layers");
    }

    [Fact]
    public void A_use_of_another_folder_is_found() => Assert.Contains(
        FolderUse.Of("ShardedKv.Core", (from, to) => from == "Requests" && to == "Keys"), use => use.Type == "Key");
}

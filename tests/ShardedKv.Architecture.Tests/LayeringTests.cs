using System.Reflection;
using System.Xml.Linq;

namespace ShardedKv.Architecture.Tests;

/// <summary>The edges between projects, and which of them name the actor runtime. A new edge is a change to this table, argued in the commit.</summary>
public sealed class LayeringTests
{
    private static readonly string[] ActorRuntime = ["Akka", "Akka.Remote", "Akka.Persistence", "Akka.Persistence.Sql"];

    private static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["ShardedKv.Raft"] = [],
        ["ShardedKv.Hocon"] = [],
        ["ShardedKv.Core"] = [],
        ["ShardedKv.Engine"] = ["ShardedKv.Raft", "ShardedKv.Core"],
        ["ShardedKv.Http"] = ["ShardedKv.Core"],
        ["ShardedKv.Client"] = ["ShardedKv.Core", "ShardedKv.Http"],
        ["ShardedKv.Extensions"] = ["ShardedKv.Core"],
        ["ShardedKv.Storage"] = ["ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Engine"],
        ["ShardedKv.Backups"] =
            ["ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Http", "ShardedKv.Engine", "ShardedKv.Storage"],
        ["ShardedKv.Actors"] =
        [
            "ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Http", "ShardedKv.Engine", "ShardedKv.Storage",
            "ShardedKv.Backups", "ShardedKv.Hocon", "Akka.Streams", .. ActorRuntime,
        ],
        ["ShardedKv.Cluster"] = ["ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Engine", "ShardedKv.Actors", "Akka", "Akka.Cluster", "Akka.Cluster.Sharding", "Akka.Coordination", "Akka.Remote", "Akka.Cluster.Tools", "Akka.DistributedData", "Akka.Hosting", "Akka.DependencyInjection", "Akka.Persistence"],
        ["ShardedKv.Hosting"] = ["ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Engine", "ShardedKv.Storage", "ShardedKv.Actors", "Akka", "Akka.Cluster", "Akka.Discovery", "Akka.Hosting", "Akka.DependencyInjection"],

        // The engine is for the rules of entities, which a copy of a journal runs in its own process.
        ["ShardedKv.Persistence"] =
        [
            "ShardedKv.Core", "ShardedKv.Engine", "ShardedKv.Actors", "Akka", "Akka.Streams", "Akka.Persistence",
            "Akka.Persistence.Query", "Akka.Persistence.Hosting", "Akka.Hosting",
        ],
        ["ShardedKv.S3"] = ["ShardedKv.Core", "ShardedKv.Backups", "ShardedKv.Actors"],
        ["ShardedKv.TestKit"] =
        [
            "ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Engine", "ShardedKv.Actors", "ShardedKv.Hosting",
            "ShardedKv.Persistence", "Akka", "Akka.Hosting",
        ],

        // The engine is only for admission, and for obsolete members that take or return its MetaState. DoorTests
        // keeps HTTP free of it.
        // The persistence plugin is for journals, projections and reminders, which the HTTP API shows and repairs.
        // Backups are read to restore one entity or collection.
        ["ShardedKv.Node"] =
        [
            "ShardedKv.Core", "ShardedKv.Engine", "ShardedKv.Storage", "ShardedKv.Actors", "ShardedKv.Hocon",
            "ShardedKv.Http", "ShardedKv.Persistence", "ShardedKv.Backups", .. ActorRuntime,
        ],
        ["ShardedKv.Cli"] =
        [
            "ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Http", "ShardedKv.Engine", "ShardedKv.Client",
            "ShardedKv.Storage", "ShardedKv.Backups", "ShardedKv.Actors", "ShardedKv.Node", "ShardedKv.Hocon",
            "ShardedKv.Persistence", "ShardedKv.S3", .. ActorRuntime,
        ],
    };

    public static TheoryData<string> ProjectNames() => new(Repository.Projects.Keys.Order(StringComparer.Ordinal));

    [Theory, MemberData(nameof(ProjectNames))]
    public void A_project_references_only_the_layers_below_it(string project)
    {
        Assert.True(Allowed.ContainsKey(project), $"{project} is not in the table of layers");

        var referenced = References(Repository.Projects[project], "ProjectReference").Select(Path.GetFileNameWithoutExtension)
            .Concat(References(Repository.Projects[project], "PackageReference").Where(IsOfActorRuntime));

        Assert.Empty(referenced.Except(Allowed[project], StringComparer.Ordinal));
    }

    [Theory, MemberData(nameof(ProjectNames))]
    public void A_built_assembly_uses_only_the_layers_below_it(string project)
    {
        var used = Assembly.LoadFrom(FileOf(project)).GetReferencedAssemblies().Select(a => a.Name!)
            .Where(name => Allowed.ContainsKey(name) || IsOfActorRuntime(name));

        Assert.Empty(used.Except(Allowed[project], StringComparer.Ordinal));
    }

    /// <summary>An application has the genuine ones beside ours.</summary>
    [Theory, MemberData(nameof(ProjectNames))]
    public void No_assembly_and_no_type_of_ours_is_named_as_the_actor_runtimes(string project)
    {
        var assembly = Assembly.LoadFrom(FileOf(project));

        Assert.False(IsOfActorRuntime(assembly.GetName().Name!));
        Assert.DoesNotContain(assembly.GetTypes(), type => type.FullName!.StartsWith("Akka.", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ShardedKv.Raft"), InlineData("ShardedKv.Core"), InlineData("ShardedKv.Http"), InlineData("ShardedKv.Engine")]
    public void A_pure_project_sees_no_clock_no_chance_and_no_task(string project)
    {
        Assert.Contains("true", Repository.Projects[project].Descendants("PureProject").Select(p => p.Value));

        var banned = File.ReadAllText(Path.Combine(Repository.Root, "src", "BannedSymbols.Pure.txt"));

        Assert.All(
            ["T:System.Random;", "P:System.DateTime.UtcNow;", "T:System.Diagnostics.Stopwatch;", "T:System.Threading.Tasks.Task;", "M:System.Guid.NewGuid;"],
            symbol => Assert.Contains(symbol, banned, StringComparison.Ordinal));
    }

    private static string FileOf(string project) => Path.Combine(AppContext.BaseDirectory, project == "ShardedKv.Cli" ? "skv.dll" : project + ".dll");

    private static bool IsOfActorRuntime(string name) => name == "Akka" || name.StartsWith("Akka.", StringComparison.Ordinal);

    private static IEnumerable<string> References(XDocument project, string kind) =>
        project.Descendants(kind).Select(r => r.Attribute("Include")!.Value.Replace('\\', '/'));
}

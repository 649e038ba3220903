using Akka.Actor;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>A region of Akka.Cluster.Sharding that hosts entities on this member.</summary>
/// <param name="RemembersIn">The journal plugin that remembers its entities. It is empty for the default journal, and
/// null if no journal does.</param>
internal sealed record HostingRegion(string TypeName, bool HasLease, string? RemembersIn);

/// <summary>Finds this member's singleton managers and shard regions, and reads the settings that they were given.
/// </summary>
/// <remarks>Akka.NET lists neither, and their settings can differ from the configuration. So this looks at the top of
/// the actor tree. It uses reflection for the same reason as <see cref="ClusterMembers"/>.</remarks>
internal static class ClusterActors
{
    /// <summary>An application can have any number of actors at the top.</summary>
    private const int VisitedMax = 10_000;

    /// <returns>The paths of the application's singleton managers that have no lease.</returns>
    public static IEnumerable<string> SingletonsWithoutLease(ExtendedActorSystem system) =>
        from actor in Children(system.Guardian).Concat(Children(system.Guardian).SelectMany(Children)).Take(VisitedMax)
        where ArgumentsOf(actor, "Akka.Cluster.Tools.Singleton.ClusterSingletonManager") is [_, _, { } settings]
            && Read(settings, "LeaseSettings") is null
        select actor.Path.ToStringWithoutAddress();

    public static IEnumerable<HostingRegion> Regions(ExtendedActorSystem system)
    {
        var name = system.Settings.Config.GetString("akka.cluster.sharding.guardian-name", "sharding");
        var guardians = Children(system.SystemGuardian).Where(child => child.Path.Name == name);
        foreach (var actor in guardians.SelectMany(Children))
        {
            // The second argument makes the entities, and a proxy has none.
            if (ArgumentsOf(actor, "Akka.Cluster.Sharding.ShardRegion") is [string type, not null, { } settings, ..])
            {
                yield return new HostingRegion(type, Read(settings, "LeaseSettings") is not null, JournalOf(settings));
            }
        }
    }

    private static string? JournalOf(object settings) => Read(settings, "RememberEntities") is true
        && ($"{Read(settings, "StateStoreMode")}" == "Persistence"
            || $"{Read(settings, "RememberEntitiesStore")}" == "Eventsourced")
            ? $"{Read(settings, "JournalPluginId")}"
            : null;

    private static IEnumerable<ActorRefWithCell> Children(IActorRef actor) =>
        (actor as ActorRefWithCell)?.Children.OfType<ActorRefWithCell>() ?? [];

    /// <returns>Null if the actor has another type, or has just stopped.</returns>
    private static object?[]? ArgumentsOf(ActorRefWithCell actor, string type) =>
        actor.Underlying?.Props is { } props && props.Type?.FullName == type ? props.Arguments : null;

    private static object? Read(object owner, string name) =>
        owner.GetType().GetProperty(name)?.GetValue(owner) ?? owner.GetType().GetField(name)?.GetValue(owner);
}

using System.Collections;
using Akka.Actor;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Reads the members of Akka.Cluster through its public properties.</summary>
/// <remarks>It uses reflection because this package does not depend on Akka.Cluster, and applications that use neither
/// of the packages that do must be protected too.</remarks>
internal sealed class ClusterMembers(ExtendedActorSystem system)
{
    private readonly Lazy<object> _cluster = new(
        () => Type.GetType("Akka.Cluster.Cluster, Akka.Cluster", throwOnError: true)!
            .GetMethod("Get", [typeof(ActorSystem)])!.Invoke(null, [system])!,
        LazyThreadSafetyMode.PublicationOnly);

    /// <returns>The members that are older than this one, oldest first. Null while this system is no member.</returns>
    public IReadOnlyList<Address>? Older()
    {
        var members = Read<IEnumerable>(Read<object>(_cluster.Value, "State"), "Members").Cast<object>()
            .Where(member => Read<object>(member, "Status").ToString() is not ("Down" or "Removed"))
            .ToList();
        if (!members.Select(AddressOf).Contains(system.Provider.DefaultAddress))
        {
            return null;
        }

        var age = Comparer<object>.Create((one, other) => IsOlder(one, other) ? -1 : IsOlder(other, one) ? 1 : 0);
        return [.. members.Order(age).Select(AddressOf).TakeWhile(member => member != system.Provider.DefaultAddress)];
    }

    /// <param name="uniqueAddress">A member's <c>UniqueAddress</c>.</param>
    /// <returns>The UID of its actor system, as in <see cref="RemoteSystems"/>.</returns>
    public static long UidOf(object uniqueAddress) => Convert.ToInt64(Read<object>(uniqueAddress, "Uid"));

    private static Address AddressOf(object member) => Read<Address>(member, "Address");

    private static bool IsOlder(object member, object than) =>
        (bool)member.GetType().GetMethod("IsOlderThan")!.Invoke(member, [than])!;

    private static T Read<T>(object owner, string name) => (T)owner.GetType().GetProperty(name)!.GetValue(owner)!;
}

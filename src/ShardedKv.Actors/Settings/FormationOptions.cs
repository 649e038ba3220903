namespace ShardedKv.Actors.Settings;

/// <summary>How a node finds the others that no setting names.</summary>
/// <param name="Total">Nodes that there are at the first start, at most; more than half of them found the cluster.</param>
/// <param name="LookUpAsync">Where nodes may be now, <c>host:port</c> of their actor systems; this one may be among them. Called again and again, one call at a time.</param>
internal sealed record FormationOptions(int Total, Func<CancellationToken, Task<IReadOnlyList<string>>> LookUpAsync)
{
    /// <summary>The addresses are those of all members of Akka.Cluster. One that answers no greeting may well have a
    /// separate store on purpose.</summary>
    public bool MayListOtherStores { get; init; }
}

using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;

namespace ShardedKv.Actors.Messages;

/// <summary>A node's newest <see cref="LinkMap"/>. Its links write it, and any thread reads it without a lock.
/// </summary>
internal sealed class SharedLinkMap(NodeName self)
{
    private LinkMap _map = new(self);

    /// <summary>Raised on the thread that has changed <see cref="LinkMap.RoutesVersion"/>.</summary>
    public event Action? RoutesChanged;

    public LinkMap Now => Volatile.Read(ref _map);

    /// <param name="change">May be called more than once.</param>
    public void Change(Func<LinkMap, LinkMap> change)
    {
        var before = Now.RoutesVersion;
        if (ImmutableInterlocked.Update(ref _map, change) && Now.RoutesVersion != before)
        {
            RoutesChanged?.Invoke();
        }
    }
}

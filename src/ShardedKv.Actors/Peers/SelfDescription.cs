using System.Collections.Immutable;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Peers;

/// <summary>Holds what this node's hellos say about it: its identity, its disk and the groups that it leads.</summary>
/// <param name="link">This end's link ID.</param>
internal sealed class SelfDescription(PeerIdentity identity, ulong link)
{
    private DiskReport _disk = DiskReport.Fine;
    private ImmutableArray<GroupLeader> _leads = [];

    public PeerIdentity Identity { get; private set; } = identity;

    /// <param name="message">An <see cref="IdentityIs"/>, <see cref="DiskIs"/> or <see cref="LeadsAre"/>.</param>
    /// <returns>Whether the peer should be told at once.</returns>
    public bool Update(object message)
    {
        switch (message)
        {
            case IdentityIs identity:
                Identity = identity.Identity;
                return true;
            case DiskIs disk:
                var isOther = disk.Disk != _disk;
                _disk = disk.Disk;
                return isOther;
            case LeadsAre leads:
                var areOthers = !leads.Leads.SequenceEqual(_leads);
                _leads = leads.Leads;
                return areOthers;
            default:
                throw new ArgumentException($"{message.GetType().Name} does not describe this node", nameof(message));
        }
    }

    /// <param name="peerLink">The link ID from the peer's last hello, or 0 if there is none.</param>
    /// <param name="quarantinedUid">The value of <see cref="RemotingQuarantine.Uid"/>.</param>
    public PeerWire.Hello Hello(ulong peerLink, long? quarantinedUid) =>
        new(Identity, link, peerLink) { Disk = _disk, Leads = _leads, QuarantinedUid = quarantinedUid };

    /// <summary>
    /// Builds the hello that tells a second process with the peer's name which process holds that name.
    /// </summary>
    public PeerWire.Hello NameTakenHello(NameClaim? first) => new(Identity, link, 0) { First = first };
}

using Google.Protobuf;
using ShardedKv.Actors.Links;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>Converts a hello to and from the Hello message of peer.proto.</summary>
internal static class HelloCodec
{
    private const uint Protocol = 1;

    public static Wire.Hello Write(PeerWire.Hello hello) => new()
    {
        Protocol = Protocol,
        Node = hello.Identity.Node.Value,
        Incarnation = ByteString.CopyFrom(hello.Identity.Incarnation.Value.ToByteArray()),
        Cluster = hello.Identity.Cluster is { } cluster
            ? ByteString.CopyFrom(cluster.Value.ToByteArray())
            : ByteString.Empty,
        Address = hello.Identity.Address,
        HttpAddress = hello.Identity.HttpAddress,
        LinkAddress = hello.Identity.LinkAddress,
        Link = hello.Link,
        KnownLink = hello.KnownLink,
        Zone = hello.Identity.Zone,
        FirstAddress = hello.First?.Address ?? "",
        FirstIncarnation = hello.First is { } first
            ? ByteString.CopyFrom(first.Incarnation.Value.ToByteArray())
            : ByteString.Empty,
        DiskIsFull = !hello.Disk.HasSpace,
        DiskReserve = (uint)hello.Disk.Reserve,
        JournalWriteMs = (uint)hello.Disk.WriteTime.TotalMilliseconds,
        IsStopping = hello.Disk.IsStopping,
        LastPointStep = (uint)hello.Disk.LastPoint,
        IsClient = hello.Identity.IsClient,
        IsReadOnly = hello.Identity.IsReadOnly,
        RestoresOnStart = hello.Identity.RestoresOnStart,
        Relays = hello.Relays,
        History = UnsafeByteOperations.UnsafeWrap(hello.History?.Encode() ?? []),
        ObjectedAt = hello.ObjectedAt ?? 0,
        Callee = hello.Callee?.Value ?? "",
        CalleeAddress = hello.CalleeAddress,
        LedGroups = { hello.Leads.Select(led => (uint)led.Group.Value) },
        LedTerms = { hello.Leads.Select(led => (ulong)led.Term.Value) },
        QuarantinedUid = { IfItFits(hello.QuarantinedUid) },
    };

    /// <exception cref="PeerProtocolException">The peer uses another protocol version.</exception>
    /// <exception cref="ArgumentException">A name or an ID in the hello is invalid.</exception>
    public static PeerWire.Hello Read(Wire.Hello hello)
    {
        if (hello.Protocol != Protocol)
        {
            throw new PeerProtocolException(
                $"the peer uses protocol version {hello.Protocol}, but this node uses version {Protocol}");
        }

        return new PeerWire.Hello(
            new PeerIdentity(
                new NodeName(hello.Node),
                new DirectoryId(new Guid(hello.Incarnation.Span)),
                hello.Cluster.IsEmpty ? null : new ClusterId(new Guid(hello.Cluster.Span)),
                hello.Address,
                hello.HttpAddress)
            {
                Zone = hello.Zone,
                LinkAddress = hello.LinkAddress,
                IsClient = hello.IsClient,
                IsReadOnly = hello.IsReadOnly,
                RestoresOnStart = hello.RestoresOnStart,
            },
            hello.Link,
            hello.KnownLink)
        {
            Relays = hello.Relays,
            History = HistoryReport.Decode(hello.History.Span),
            ObjectedAt = hello.ObjectedAt == 0 ? null : hello.ObjectedAt,
            Callee = hello.Callee.Length == 0 ? null : new NodeName(hello.Callee),
            CalleeAddress = hello.CalleeAddress,
            First = hello.FirstIncarnation.IsEmpty
                ? null
                : new NameClaim(new DirectoryId(new Guid(hello.FirstIncarnation.Span)), hello.FirstAddress),
            Disk = new DiskReport(!hello.DiskIsFull, TimeSpan.FromMilliseconds(hello.JournalWriteMs))
            {
                IsStopping = hello.IsStopping,
                LastPoint = hello.LastPointStep <= (uint)LastPointStep.Published
                    ? (LastPointStep)hello.LastPointStep
                    : LastPointStep.None,
                Reserve = (ReserveLevel)Math.Min(hello.DiskReserve, (uint)ReserveLevel.Spent),
            },
            Leads = hello.LedGroups.Count == 0 ? []
                : [.. hello.LedGroups.Zip(hello.LedTerms, (group, term) =>
                    new GroupLeader(new GroupId((int)group), new Term((long)term), new NodeName(hello.Node)))],
            QuarantinedUid = hello.QuarantinedUid.Count > 0 ? hello.QuarantinedUid[0] : null,
        };
    }

    /// <summary>The field has 32 bits, like every UID of Akka.NET 1.5. A longer UID is left out, because a part of it
    /// could be that of another actor system. The peer then learns of its quarantine from Akka.Remote alone.</summary>
    private static int[] IfItFits(long? uid) => uid is >= int.MinValue and <= int.MaxValue ? [(int)uid.Value] : [];
}

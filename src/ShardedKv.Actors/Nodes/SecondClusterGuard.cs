using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Actors.Nodes;

/// <summary>Keeps a first bootstrap node whose disk was wiped from creating a second cluster.</summary>
/// <remarks>
/// On that node, it times the wait for hellos from an existing cluster. On the other nodes, it keeps sending hellos to
/// that node after it has left the cluster, when no link connects to it any more. If the node did create a second
/// cluster and then gets its original disk back, it answers that cluster's hellos with an objection. Only the node
/// actor calls this class.
/// </remarks>
/// <param name="isListed">True if the settings list the bootstrap nodes. With discovery, an empty node searches for an
/// existing cluster by itself.</param>
internal sealed class SecondClusterGuard(NodeSpec spec, NodeParts node, ITimerScheduler timers, bool isListed)
{
    /// <summary>
    /// The wait is this many times as long once any peer has connected, because the peer may need time to send its
    /// hello, for example after a TLS handshake.
    /// </summary>
    private const int CallerFactor = 3;

    private const long PauseAfterAnswerMilliseconds = 1_000;

    private static readonly TimeSpan ListenInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CallInterval = TimeSpan.FromMilliseconds(200);

    private readonly long _timeAtZero = spec.Clock.Wall - spec.Clock.Now.Milliseconds;
    private long? _begunAt;

    // The current or last call. Its result is the earliest time for the next call.
    private Task<long> _call = Task.FromResult(0L);

    /// <summary>
    /// The time in milliseconds since 1970. It ignores changes of the system clock after the start, which could make a
    /// cluster that this process has created look old.
    /// </summary>
    public long TimeOfDay => _timeAtZero + Now;

    /// <summary>
    /// True if this node's cluster works, and is not just a leftover without a majority. A drained node has no replica
    /// that could know a leader, so a reachable member is enough for it.
    /// </summary>
    public bool IsClusterWorking => !node.Core.Entry.IsHalted && (node.Replicas.Replicas.KnowsLeader
        || (node.Core.Entry.DrainedReason is not null && node.Meta is { } meta
            && node.Peers.Reachable.Any(meta.Nodes.ContainsKey)));

    private bool MayCall => _call.IsCompletedSuccessfully && Now >= _call.Result;

    private long Now => spec.Clock.Now.Milliseconds;

    /// <summary>Call at the start, on each tick of the node, and on <see cref="NodeTimer.Founding"/>.</summary>
    public void Check()
    {
        if (!node.IsOpen || spec.Acceptor is not { } acceptor)
        {
            return;
        }

        if (node.Core.Entry.IsListening)
        {
            Listen(acceptor);
        }
        else if (isListed && node.Meta is not null && spec.Settings.BootstrapNodes is [var first, ..]
            && first.Name != spec.Settings.Node && !node.Peers.Contains(first.Name)
            && acceptor.Links.AddressOf(first.Address) is { } address)
        {
            if (MayCall)
            {
                _call = CallAsync(acceptor.Links, address, HelloTo(first));
            }

            timers.StartSingleTimer(NodeTimer.Founding, NodeTimer.Founding, CallInterval);
        }
    }

    /// <summary>Handles a hello from a node that may belong to a different cluster than this one.</summary>
    public void HandleHello(PeerWire.Hello hello)
    {
        if (hello.AsCall() is not { } call)
        {
            return;
        }

        var joins = false;
        if (!node.Core.IsClosed && node.Core.Entry.CopiedReason is null)
        {
            node.Run(node.Core.TellEntry(entry => joins = entry.HandleCall(call)));
        }

        if (joins)
        {
            node.Connections.ConnectIfNew(hello.Identity, node.Self, node.Replicas.Hosted());
        }
        else if (isListed && !call.IsStopped && node.Core.Entry.ShouldObjectTo(call))
        {
            ObjectTo(call, hello.Identity.LinkAddress);
        }
    }

    private void ObjectTo(ClusterCall call, string address)
    {
        if (MayCall && IsClusterWorking && address.Length > 0 && spec.Acceptor is { } acceptor)
        {
            var objection = new PeerWire.Hello(node.Self, 0, 0)
            {
                Callee = call.From,
                ObjectedAt = TimeOfDay,
                History = node.Histories.View.ReportTo(call.From),
            };
            _call = CallAsync(acceptor.Links, address, objection);
        }
    }

    // The time counts from the opening of the port, so that it overlaps the rest of the start.
    private void Listen(LinkAcceptor acceptor)
    {
        _begunAt ??= Now;
        var time = (long)spec.Settings.ListenFor.TotalMilliseconds;
        if (Now >= (acceptor.HadCallers ? _begunAt + (CallerFactor * time) : acceptor.OpenedAt + time))
        {
            node.Run(node.Core.TellEntry(entry => entry.StopListening()));
        }
        else
        {
            timers.StartSingleTimer(NodeTimer.Founding, NodeTimer.Founding, ListenInterval);
        }
    }

    private PeerWire.Hello HelloTo(BootstrapNode first)
    {
        var wasMember = spec.Directory.Bootstrap?.Find(first.Name) is not null
            || node.Meta!.Drained.Any(drained => drained.Name == first.Name);
        return new PeerWire.Hello(node.Self, 0, 0)
        {
            History = node.Histories.View.ReportTo(first.Name),
            Callee = first.Name,
            CalleeAddress = wasMember ? first.Address : "",
            Leads = [.. node.Replicas.Replicas.Leaders.Where(leader => leader.Node == node.Self.Node).Take(1)],
        };
    }

    private async Task<long> CallAsync(ILinkTransport links, string address, PeerWire.Hello hello)
    {
        var call = new OneShotHello(links, spec.Settings.Peer, () => Now);
        var isAnswered = await call.TryAsync(address, hello, ActorRefs.Nobody).ConfigureAwait(false);
        return Now + (isAnswered ? PauseAfterAnswerMilliseconds : 0);
    }
}

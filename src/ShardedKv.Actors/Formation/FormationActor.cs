using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Time;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Formation;

/// <summary>Stands for the node until its first nodes are found (<see cref="DiscoveryBootstrap"/>), then starts it and
/// passes on what it is told. It answers those that look for the cluster later, and searches for the node's missing
/// peers.</summary>
/// <param name="probe">Null if the node has no links.</param>
/// <param name="start">The node with these first nodes.</param>
#pragma warning disable CA1001 // What an actor holds is disposed of in PostStop.
internal sealed class FormationActor(
    FormationOptions options, ShardedKvSettings settings, DataDirectory directory, NodeClock clock, IActorRef region,
    NodeEnd end, LinkProbe? probe, Func<ImmutableArray<FirstNode>, IActorRef> start)
    : UntypedActor, IWithTimers
#pragma warning restore CA1001
{
    public const string ActorName = "sharded-kv-gathering";

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Most contacts answer the greeting within this time, and need no probe.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly FirstNode _self =
        new(settings.Node, directory.Incarnation, FormationMessenger.AddressOf(Context.System));
    private readonly HeldQueries _queries = new(clock);
    private DiscoveryBootstrap _gathering = null!;
    private FormationMessenger _post = null!;
    private IActorRef? _node;
    private PeerLookout? _lookout;
    private ClusterLookout? _others;

    public ITimerScheduler Timers { get; set; } = null!;

    private string Waiting =>
        $"waiting for {_gathering.WaitingFor}{(_post.Failure is null ? "" : $"; {_post.Failure}")}";

    private string NotReady => $"this node is not ready: {Waiting}";

    public static Props Of(
        FormationOptions options, ShardedKvSettings settings, DataDirectory directory, NodeClock clock,
        IActorRef region, NodeEnd end, LinkProbe? probe, Func<ImmutableArray<FirstNode>, IActorRef> start) =>
        Props.Create(() => new FormationActor(options, settings, directory, clock, region, end, probe, start))
            .WithDispatcher(NodeActor.Dispatcher);

    protected override void PreStart()
    {
        _post = new FormationMessenger(Context, options, _self, _log);
        _gathering = new DiscoveryBootstrap(_self, options.Total, Kept(), directory.Bootstrap is not null, clock.Now)
        {
            IsReadOnly = settings.IsReadOnly,
        };
        Timers.StartPeriodicTimer(Due.Look, Due.Look, TimeSpan.Zero, LookInterval);
        if (!options.MayListOtherStores)
        {
            Timers.StartPeriodicTimer(Due.Probe, Due.Probe, ProbeInterval);
        }
    }

    protected override void PostStop()
    {
        _post.Dispose();
        if (_node is null)
        {
            directory.Dispose();
        }
    }

    // As the node itself: restarted it would go on over a closed data directory.
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception failure)
        {
            end.Failed(failure);
            _log.Error(failure, "{0}", end.Reason);
            Close();
            return true;
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due.Look:
                _post.LookUp();
                _gathering.Tick(_post.Contacts, clock.Now);
                CarryOut();
                _queries.AnswerOverdue(NotReady);
                break;
            case Due.Probe:
                Probe(_gathering.Unanswered);
                break;
            case HelloReceived answer:
                answer.Connection.Dispose();
                Probed(answer.Hello);
                break;
            case PeerConnectionClosed:
                break;
            case Due.Search:
                _lookout!.Tick();
                break;
            case Presence presence:
                _lookout!.Take(presence);
                _others!.Take(presence);
                _gathering.UpdatePeers(presence.Peers, presence.HasCluster);
                break;
            case ContactsFound found:
                _post.Take(found);
                _lookout?.AskAround();
                _others?.AskAround();
                break;
            case string text:
                if (_post.Open(text) is var (from, read))
                {
                    _lookout?.Heard(from);
                    if (read is DiscoveryBootstrapMessage.Greeting { Cluster.IsEmpty: false } greeting)
                    {
                        _lookout?.Greeted(from, greeting);
                        _others?.Greeted(from, greeting);
                    }

                    _gathering.Handle(from, read, clock.Now);
                    CarryOut();
                }

                break;
            case Terminated:
                Context.Stop(Self);
                break;
            case var _ when _node is not null:
                _node.Forward(message);
                break;
            case HealthQuery:
                Sender.Tell(new NodeHealth.NotServing(Waiting));
                break;
            case OperationQuery query:
                _queries.Hold(query, query.Wait, Sender, NotReady);
                break;
            case ConfirmedMetaQuery query:
                _queries.Hold(query, query.Wait, Sender, NotReady);
                break;
            case ExportQuery:
                Sender.Tell(new ExportAnswer.Later($"This node is {Waiting}."));
                break;
            case StatusQuery:
                Sender.Tell(ClusterStatus.Unknown);
                break;
            case MetaQuery:
                Sender.Tell(new MetaAnswer(null));
                break;
            case HandOverLeaderships:
                Sender.Tell(HandedOver.Instance);
                break;
            case StopNode:
                end.Stopped();
                Close();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Probe(IEnumerable<string> addresses) => probe?.Ask(addresses, Self);

    private void Probed(PeerWire.Hello answer)
    {
        if (answer.AsCall() is not { IsStopped: false } member)
        {
            return;
        }

        if (_others is not null)
        {
            _others.Probed(answer, member);
            return;
        }

        var from = new FirstNode(member.From, answer.Identity.Incarnation, answer.Identity.Address);
        var greeting = new DiscoveryBootstrapMessage.Greeting(
            options.Total, [from], IsAnswer: true)
        { IsFormed = true };
        _gathering.Handle(from, greeting, clock.Now);
        CarryOut();
    }

    private DiscoveryBootstrapRecord Kept() =>
        directory.Bootstrap is { } cluster ? DiscoveryBootstrapRecord.None with
        {
            Decided = [.. cluster.Members.Select(
            member => new FirstNode(member.Name, member.Incarnation, member.Address))]
        }
        : directory.LoadFormation() is { } text ? FormationWire.DecodeRecord(text)
        : DiscoveryBootstrapRecord.None;

    private void CarryOut()
    {
        while (_gathering.TryNextEffect(out var effect))
        {
            switch (effect)
            {
                case DiscoveryBootstrapEffect.Keep keep:
                    directory.SaveFormation(FormationWire.Encode(keep.Record));
                    break;
                case DiscoveryBootstrapEffect.Send { Message: DiscoveryBootstrapMessage.Greeting greeting } send:
                    _post.Send(send.Address, _others?.Complete(greeting) ?? greeting);
                    break;
                case DiscoveryBootstrapEffect.Send send:
                    _post.Send(send.Address, send.Message);
                    break;
                case DiscoveryBootstrapEffect.Found found:
                    Begin(found.Nodes);
                    break;
                default:
                    throw new InvalidOperationException($"no case for {effect.GetType().Name}");
            }
        }
    }

    private void Begin(ImmutableArray<FirstNode> nodes)
    {
        Timers.CancelAll();
        _log.Info(
            "The bootstrap nodes are {0}", string.Join(", ", nodes.Select(node => $"{node.Name}@{node.Address}")));
        _node = start(nodes);
        Context.Watch(_node);
        _lookout = new PeerLookout(_post, _node);
        _others = new ClusterLookout(_post, options, _node, Probe);
        _queries.PassTo(_node);
        Timers.StartPeriodicTimer(Due.Search, Due.Search, PeerSearchBackoff.Tick);
    }

    private void Close()
    {
        region.Tell(new StopAccepting(end.Reason));
        Context.Stop(Self);
    }

    /// <summary>To itself, by timers.</summary>
    private enum Due
    {
        Look,
        Probe,
        Search,
    }
}

using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Storage;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Controller;

/// <summary>Does what a <see cref="ClusterNode{TAsker}"/> decides: tells nodes and this node's replica of g0, answers whoever has asked, and keeps g0's state on disk.</summary>
internal sealed class ClusterWork
{
    /// <summary>So many of the balancer's moves are kept for the status.</summary>
    public const int BalanceMovesMax = 20;

    /// <summary>Among temporary hosts, one that comes usually succeeds another within this time. It then takes over
    /// that node's replicas, and no shard has to move.</summary>
    private static readonly TimeSpan TemporaryGrowsAfter = TimeSpan.FromMinutes(1);

    private readonly ClusterNode<IActorRef> _node;
    private readonly DataDirectory _directory;
    private readonly PeerTable _peers;
    private readonly NodeClock _clock;
    private readonly ILoggingAdapter _log;
    private readonly LeaderMoves _moves;
    private readonly Action<MetaState, ReadOnlyMemory<byte>> _adopt;
    private readonly Func<IReadOnlySet<NodeName>> _stopping;
    private string? _zoneWarning;

    /// <param name="find">What runs this node's replica of a group.</param>
    /// <param name="adopt">A state that another node told, with its bytes.</param>
    /// <param name="stopping">As <see cref="ClusterView.Stopping"/>.</param>
    public ClusterWork(
        NodeRecord self,
        ShardedKvSettings settings,
        DataDirectory directory,
        PeerTable peers,
        NodeClock clock,
        ILoggingAdapter log,
        Func<GroupId, IActorRef?> find,
        Action<MetaState, ReadOnlyMemory<byte>> adopt,
        Func<IReadOnlySet<NodeName>> stopping)
    {
        (_directory, _peers, _clock, _log, _adopt, _stopping) = (directory, peers, clock, log, adopt, stopping);
        if (directory.Bootstrap is null)
        {
            SetNewMark(true);
        }

        var host = new HostTraits
        {
            IsNew = directory.Bootstrap is null || NewNodeMark.IsSet(directory.Path),
            IsRestarted = directory.Bootstrap is not null,
            IsTemporary = settings.IsTemporary,
            HandOverMax = settings.HandOverMax,
            SavedLevelWait = DirectoryDisk.Use(
                directory.Path, () => LevelWaitFile.Load(directory.Path, FeatureLevels.Known)),
        };
        _moves = new LeaderMoves(settings.Node, peers, find);
        _node = new ClusterNode<IActorRef>(
            self, DirectorSettingsOf(settings), settings.SpreadLeaders, () => new RequestId(Guid.NewGuid()), Random.Shared.NextInt64(long.MaxValue / 2), host);
    }

    /// <summary>What the balancer is doing, and what is wrong with the preferred zone; null unless g0 is led here.
    /// </summary>
    public string? BalanceState =>
        _node.BalanceState is { } state && _zoneWarning is not null ? $"{state} {_zoneWarning}" : _node.BalanceState;

    /// <inheritdoc cref="ClusterNode{TAsker}.SuccessorRanks"/>
    public ImmutableDictionary<NodeName, int> SuccessorRanks => _node.SuccessorRanks;

    /// <inheritdoc cref="ClusterNode{TAsker}.MayHaveBeenReplaced"/>
    public bool MayHaveBeenReplaced => _node.MayHaveBeenReplaced;

    /// <inheritdoc cref="ClusterNode{TAsker}.WaitingFor"/>
    public string? WaitingFor => _node.WaitingFor;

    /// <inheritdoc cref="ClusterNode{TAsker}.LevelWait"/>
    public LevelWaitReport? LevelWait => _node.LevelWait;

    /// <summary>The newest first.</summary>
    public IReadOnlyList<BalanceMoveRow> BalanceMoves { get; private set; } = [];

    /// <returns>The state that this node kept without a replica of g0; null: none that this program can read, and others tell it again.</returns>
    public MetaState? Kept()
    {
        try
        {
            return _directory.LoadMeta() is { } bytes ? MetaStateCodec.Decode(bytes) : null;
        }
        catch (CoreFormatException unreadable)
        {
            _log.Warning(
                "Cannot read the meta group's state saved in {0}; the node will fetch it again: {1}",
                _directory.Path, unreadable.Message);
            return null;
        }
    }

    /// <returns>False: the disk has refused it, and it is told again.</returns>
    public bool Keep(ReadOnlyMemory<byte> state)
    {
        try
        {
            _directory.SaveMeta(state);
            return true;
        }
        catch (DataDirectoryException refused)
        {
            _log.Warning(
                "Cannot save the meta group's new state; the node will not act on it until it is saved: {0}",
                refused.Message);
            return false;
        }
    }

    /// <summary>Called on each tick of the node.</summary>
    public void Tick(LocalReplica<IActorRef>? local)
    {
        See(local);
        _node.Links = _peers.Network.Now;
        _node.Tick();
        CarryOut(local);
        var warning = _node.ZoneWarning;
        if (warning is not null && warning != _zoneWarning)
        {
            _log.Warning("{0}", warning);
        }

        _zoneWarning = warning;
    }

    /// <summary>This node follows a newer state of g0.</summary>
    public void Follow(MetaState meta, LocalReplica<IActorRef>? local)
    {
        See(local);
        _node.Follow(meta);
        CarryOut(local);
    }

    /// <summary>Somebody asks the node, or its replica of g0 has confirmed a read.</summary>
    /// <returns>As <see cref="Direct"/>.</returns>
    public bool Handle(object message, IActorRef sender, LocalReplica<IActorRef>? local)
    {
        See(local);
        switch (message)
        {
            case OperationQuery query:
                _node.Ask(sender, query.Id, query.Body, query.Wait);
                break;
            case ConfirmedMetaQuery query:
                _node.AskState(sender, query.Wait);
                break;
            case MetaConfirmed confirmed:
                _node.Confirmed(confirmed.Asked.Asker, confirmed.Asked.Question, confirmed.State);
                break;
            case MetaCommand change:
                _node.Propose(change);
                break;
            case MoveLeader wish:
                _node.MoveLeader(wish.Group, wish.From, wish.To);
                break;
            default:
                throw new InvalidOperationException($"no case for {message.GetType().Name}");
        }

        CarryOut(local);
        return _node.IsBusy;
    }

    /// <returns>False: the message is none of g0's.</returns>
    public bool Read(PeerMessage peerMessage, LocalReplica<IActorRef>? local)
    {
        if (MessageKinds.FromPeer(peerMessage.Kind) is not { } kind)
        {
            return false;
        }

        See(local);
        try
        {
            _node.Receive(peerMessage.Peer, kind, peerMessage.Body);
            CarryOut(local);
        }
        catch (Exception broken) when (broken is CoreFormatException or ArgumentException)
        {
            _log.Warning(
                "Cannot read a message of kind {0} from {1}: {2}", peerMessage.Kind, peerMessage.Peer, broken.Message);
        }

        return true;
    }

    public void Greeted(PeerIdentity peer, LocalReplica<IActorRef>? local)
    {
        _node.Greeted(peer.Node, peer.Incarnation);
        CarryOut(local);
    }

    public void Heard(NodeReport report) => _node.Heard(ReportedFacts.Of(report));

    /// <summary>Does what is next.</summary>
    /// <param name="own">What this node says of itself.</param>
    /// <returns>True: somebody waits, and it should be called again soon.</returns>
    public bool Direct(LocalReplica<IActorRef>? local, Func<NodeReport> own)
    {
        See(local);
        _node.Direct(() => ReportedFacts.Of(own()));
        CarryOut(local);
        return _node.IsBusy;
    }

    /// <summary>What the node's first readiness waits for, and which groups one more loss would stop.</summary>
    public (string? WaitingFor, string? Fragility) Rollout(LocalReplica<IActorRef>? local)
    {
        See(local);
        return (_node.WaitingFor, _node.Fragility);
    }

    /// <summary>Whether this stopping node may close its replicas now. If so, it logs what it leaves undone.</summary>
    public bool MayClose(LocalReplica<IActorRef>? local)
    {
        See(local);
        var verdict = _node.Departure;
        if (verdict is { MustWait: false, Problem: { } problem })
        {
            _log.Error("{0} Its data directory is {1}", problem, _directory.Path);
        }

        return !verdict.MustWait;
    }

    public static DirectorSettings DirectorSettingsOf(ShardedKvSettings settings) => new(
        new BootstrapRecord(default, []), "", settings.Shards, settings.Groups, settings.ReplicationFactor, settings.Limits)
    {
        PlanTimeLimit = settings.PlanTimeLimit,
        GroupsAuto = settings.GroupsAuto,
        ReplaceAfter = settings.ReplaceAfter,
        LevelPolicy = settings.LevelPolicy,
        GrowsAfter = settings.IsTemporary ? TemporaryGrowsAfter : TimeSpan.Zero,
        Balance = settings.Balance,
        PreferredLeaderZone = settings.PreferredLeaderZone,
    };

    private void See(LocalReplica<IActorRef>? local) => _node.See(new ClusterView(
        _clock.Now,
        _peers.There,
        [.. _peers.AllNodes],
        _peers.Clients,
        local?.AsMetaReplica(),
        _directory.Bootstrap)
    {
        Stopping = _stopping(),
    });

    private void SetNewMark(bool isNew)
    {
        try
        {
            NewNodeMark.Set(_directory.Path, isNew);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.Warning("Cannot record whether this node is new to the cluster: {0}", failure.Message);
        }
    }

    private void SaveLevelWait(TimeSpan? waited)
    {
        try
        {
            LevelWaitFile.Save(_directory.Path, FeatureLevels.Known, waited);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.Warning("Cannot record how long this node has waited for its feature level: {0}", failure.Message);
        }
    }

    private void CarryOut(LocalReplica<IActorRef>? local)
    {
        while (_node.TryNextEffect(out var effect))
        {
            switch (effect)
            {
                case ClusterEffect.Tell tell:
                    _peers.Tell(tell.To, new PeerMessage(tell.To, MessageKinds.ToPeer(tell.Kind), tell.Body));
                    break;
                case ClusterEffect.Propose propose:
                    local?.Actor?.Tell(new ProposeMeta(propose.Command), ActorRefs.NoSender);
                    break;
                case ClusterEffect.Confirm confirm:
                    local?.Actor?.Tell(new ConfirmMeta(confirm.Asker, confirm.Question), ActorRefs.NoSender);
                    break;
                case ClusterEffect.Adopt adopt:
                    _adopt(adopt.State, adopt.Bytes);
                    break;
                case ClusterEffect.Save save:
                    Keep(save.Bytes);
                    break;
                case ClusterEffect.SaveLevelWait save:
                    SaveLevelWait(save.Waited);
                    break;
                case ClusterEffect.AskReports:
                    foreach (var node in _peers.There)
                    {
                        _peers.Tell(node, new PeerMessage(node, PeerMessageKind.StatusQuery, ReadOnlyMemory<byte>.Empty));
                    }

                    break;
                case ClusterEffect.HandOver handOver:
                    _moves.Begin(handOver.Move, handOver.From);
                    break;
                case ClusterEffect.Arrived:
                    SetNewMark(false);
                    break;
                case ClusterEffect.Warn warn:
                    _log.Warning("{0}", warn.Text);
                    break;
                case ClusterEffect.Explain explain:
                    _log.Info("{0}", explain.Text);
                    var move = new BalanceMoveRow { At = DateTimeOffset.UtcNow, Reason = explain.Text };
                    BalanceMoves = [move, .. BalanceMoves.Take(BalanceMovesMax - 1)];
                    break;
                case ClusterEffect.AnswerOperation<IActorRef> answer:
                    answer.Asker.Tell(answer.Answer);
                    break;
                case ClusterEffect.AnswerState<IActorRef> answer:
                    answer.Asker.Tell(answer.Answer);
                    break;
                default:
                    throw new InvalidOperationException($"no case for {effect.GetType().Name}");
            }
        }
    }
}

using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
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

    private readonly IActorContext _context;
    private readonly ShardedKvSettings _settings;
    private readonly DataDirectory _directory;
    private readonly PeerTable _peers;
    private readonly ILoggingAdapter _log;
    private readonly LeaderMoves _moves;
    private readonly Func<GroupId, IActorRef?> _find;
    private string? _zoneWarning;
    private long _controllers;

    /// <param name="find">What runs this node's replica of a group.</param>
    public ClusterWork(
        IActorContext context,
        NodeRecord self,
        ShardedKvSettings settings,
        DataDirectory directory,
        PeerTable peers,
        ILoggingAdapter log,
        Func<GroupId, IActorRef?> find)
    {
        (_context, _settings, _directory, _peers, _log, _find) = (context, settings, directory, peers, log, find);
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
        Node = new ClusterNode<IActorRef>(
            self, PlannerSettingsOf(settings), () => new RequestId(Guid.NewGuid()),
            Random.Shared.NextInt64(long.MaxValue / 2), host);
    }

    /// <summary>For the node's core, which gives it all its inputs.</summary>
    public ClusterNode<IActorRef> Node { get; }

    /// <summary>The <see cref="ControllerActor"/>. Null unless this node leads g0.</summary>
    public IActorRef? Controller { get; private set; }

    /// <summary>What the balancer is doing, and what is wrong with the preferred zone; null unless g0 is led here.
    /// </summary>
    public string? BalanceState =>
        Node.Controller is var (state, warning) ? $"{state} {warning}".TrimEnd() : null;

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

    /// <summary>Call after each tick of the node.</summary>
    public void LogZoneWarning()
    {
        var warning = Node.Controller?.ZoneWarning;
        if (warning is not null && warning != _zoneWarning)
        {
            _log.Warning("{0}", warning);
        }

        _zoneWarning = warning;
    }

    /// <summary>Turns a request to the node, or a read that its replica of g0 has confirmed, into an input.</summary>
    public static Action<ClusterNode<IActorRef>> InputOf(object message, IActorRef sender) => message switch
    {
        OperationQuery query => node => node.RequestOperation(sender, query.Id, query.Body, query.Wait),
        ConfirmedMetaQuery query => node => node.AskState(sender, query.Wait),
        MetaConfirmed read => node => node.Confirmed(read.Asked.Asker, read.Asked.Question, read.State),
        MetaCommand change => node => node.Propose(change),
        LastPointEnded ended => node => node.LastPointEnded(ended.IsPublished),
        MoveLeader wish => node => node.MoveLeader(wish.Group, wish.From, wish.To),
        _ => throw new InvalidOperationException($"no case for {message.GetType().Name}"),
    };

    public void CarryOut(ClusterEffect effect)
    {
        switch (effect)
        {
            case ClusterEffect.Tell tell:
                _peers.Tell(tell.To, new PeerMessage(tell.To, MessageKinds.ToPeer(tell.Kind), tell.Body));
                break;
            case ClusterEffect.Propose propose:
                _find(MetaState.MetaGroup)?.Tell(new ProposeMeta(propose.Command), ActorRefs.NoSender);
                break;
            case ClusterEffect.Confirm confirm:
                _find(MetaState.MetaGroup)?.Tell(new ConfirmMeta(confirm.Asker, confirm.Question), ActorRefs.NoSender);
                break;
            case ClusterEffect.Save save:
                Keep(save.Bytes);
                break;
            case ClusterEffect.SaveLevelWait save:
                SaveLevelWait(save.Waited);
                break;
            case ClusterEffect.ReplaceController { Term: var term }:
                ReplaceController(term);
                break;
            case ClusterEffect.TellController tell:
                Controller!.Tell(new ToController(tell.Input));
                break;
            case ClusterEffect.AskReports:
                foreach (var node in _peers.Reachable)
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

    public static PlannerSettings PlannerSettingsOf(ShardedKvSettings settings) => new(
        new BootstrapRecord(default, []), "", settings.Shards, settings.Groups, settings.ReplicationFactor, settings.Limits)
    {
        PlanTimeLimit = settings.PlanTimeLimit,
        GroupsAuto = settings.GroupsAuto,
        SecondNodeVotes = settings.SecondNodeVotes,
        ReplaceAfter = settings.ReplaceAfter,
        LevelPolicy = settings.LevelPolicy,
        GrowsAfter = settings.IsTemporary ? TemporaryGrowsAfter : TimeSpan.Zero,
        Balance = settings.Balance,
        PreferredLeaderZone = settings.PreferredLeaderZone,
    };

    private void ReplaceController(Term? term)
    {
        if (Controller is not null)
        {
            _context.Stop(Controller);
        }

        Controller = null;
        if (term is { } led)
        {
            // Like the node, it has a thread of its own, so that it works while the thread pool is starved.
            var core = new ControllerCore(_settings.Node, led, PlannerSettingsOf(_settings), _settings.SpreadLeaders);
            Controller = _context.ActorOf(
                Props.Create(() => new ControllerActor(core)).WithDispatcher(_context.Props.Dispatcher),
                $"controller-{++_controllers}");
        }
    }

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
}

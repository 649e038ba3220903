using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>A node's dealings with g0, and all that it decides about them: follows g0's state, takes there what is asked for at this node, and directs the cluster while g0 is led here.</summary>
/// <remarks>Pure. One caller, who says before each input what the node sees around it, and carries out what <see cref="TryNextEffect"/> gives after it, in that order.</remarks>
/// <typeparam name="TAsker">Who asks this node for something; comes back with the answer.</typeparam>
internal sealed class ClusterNode<TAsker>
{
    private readonly Queue<ClusterEffect> effects = [];
    private readonly ClusterController controller;
    private readonly MetaProposals proposals;
    private readonly MetaFollower follower;
    private readonly MetaConfirmations confirmations;
    private readonly OperationAskers<TAsker> operations;
    private readonly MetaTurns accessTurns = new();
    private readonly NodeName name;
    private readonly int replicasWanted;
    private readonly Arrival arrival;
    private readonly Departure departure;
    private readonly LeaderPreference preference;
    private readonly LevelWait levelWait;
    private RequestId? warnedOf;
    private ClusterView view = new(default, [], [], [], null, null);

    /// <param name="settings">As for a <see cref="ClusterController"/>.</param>
    /// <param name="newRequest">The id of a registration; another one each time.</param>
    /// <param name="firstQuestion">As for <see cref="MetaConfirmations"/>.</param>
    public ClusterNode(
        NodeRecord self,
        DirectorSettings settings,
        bool spreadsLeaders,
        Func<RequestId> newRequest,
        long firstQuestion,
        HostTraits? host = null)
    {
        (name, replicasWanted, host) = (self.Name, settings.ReplicasWanted, host ?? new HostTraits());
        controller = new ClusterController(self.Name, settings, spreadsLeaders);
        preference = new LeaderPreference(settings.PreferredLeaderZone, Distances);
        Links = new LinkMap(self.Name);
        proposals = new MetaProposals(effects, MustWait);
        follower = new MetaFollower(self, effects, proposals, newRequest);
        confirmations = new MetaConfirmations(effects, firstQuestion);
        operations = new OperationAskers<TAsker>(effects, proposals, confirmations);
        var retirements = new Retirements(proposals, newRequest);
        arrival = new Arrival(self, settings, host, effects, retirements, confirmations);
        departure = new Departure(self, host, retirements);
        levelWait = new LevelWait(host.FeatureLevel, settings.LevelPolicy, host.SavedLevelWait, host.IsNew, effects);
    }

    /// <summary>The newest state of g0 that the node follows; null: none.</summary>
    public MetaState? Meta { get; private set; }

    /// <summary>What this node knows of the links between nodes. The caller sets it before <see cref="Tick"/>.
    /// </summary>
    public LinkMap Links { get; set; }

    /// <summary>What has lasted of the round trips in <see cref="Links"/>.</summary>
    public NodeDistances Distances => controller.Distances;

    /// <inheritdoc cref="LeaderPreference.SuccessorRanks"/>
    public ImmutableDictionary<NodeName, int> SuccessorRanks =>
        Meta is null ? ImmutableDictionary<NodeName, int>.Empty : preference.SuccessorRanks(Meta, name);

    /// <summary>What is wrong with the preferred zone for leaders; null unless g0 is led here.</summary>
    public string? ZoneWarning =>
        view.Local is { Leads: not null } && Meta is not null ? controller.ZoneWarning(Meta) : null;

    /// <summary>Somebody waits, or something is under way: <see cref="Direct"/> is to be called soon, before the node's own tick.</summary>
    public bool IsBusy => operations.IsWaitedFor || confirmations.IsWaitedFor || (view.Local is { Leads: not null } && ClusterController.IsBusy(Meta))
        || (Meta is not null && (arrival.WaitingFor is not null || view.Stopping.Contains(name)));

    /// <inheritdoc cref="Arrival.WaitingFor"/>
    public string? WaitingFor => arrival.WaitingFor;

    /// <inheritdoc cref="Arrival.MayHaveBeenReplaced"/>
    public bool MayHaveBeenReplaced => arrival.MayHaveBeenReplaced;

    /// <summary>Which groups one more loss would stop, in words. Null if there is none.</summary>
    public string? Fragility => Meta is null ? null : Redundancy.Warning(Meta, name, view, replicasWanted);

    /// <summary>Whether this node, which is stopping, may close its replicas now.</summary>
    public DepartureVerdict Departure => departure.Judge(Meta, view, arrival.MayHaveBeenReplaced);

    /// <inheritdoc cref="Controller.LevelWait.Report"/>
    public LevelWaitReport? LevelWait => levelWait.Report;

    /// <summary>What the balancer is doing; null unless g0 is led here.</summary>
    public string? BalanceState => view.Local is { Leads: not null } ? controller.BalanceState : null;

    /// <summary>Before every other input.</summary>
    /// <remarks>A read-only node has the voters confirm the meta group's state, because its own copy may be far behind.
    /// </remarks>
    public void See(ClusterView now) => view = now.Local is { } local && Meta?.IsReadOnly(name) == true
        ? now with { Local = local with { MayConfirm = false } }
        : now;

    /// <summary>Once a second.</summary>
    public void Tick()
    {
        Distances.Look(view.Now, Meta?.VotingNodes.Keys ?? [], Links);
        follower.Tick(Meta, view);
        levelWait.Tick(Meta, name, view);
    }

    /// <summary>The node follows a newer state of g0.</summary>
    public void Follow(MetaState meta)
    {
        // A replica of g0 that restarts without a leader may not apply the end of its log. Without a saved copy, its
        // node would then accept credentials that were revoked, or wait for a restore that is over.
        // A read-only node saves every state, because it has to route by it after a restart without any voter.
        // A node must also know from its start that its cluster was restored, because that one never yields.
        var isRestored = (Meta is { Origin.IsRestoring: true } && !meta.Origin.IsRestoring)
            || meta.Origin.Point != (Meta?.Origin.Point ?? "");

        // An older version that is started here learns from the saved state that it must not serve. Otherwise only its
        // replica of g0 would stay down.
        var isRaised = meta.FeatureLevel > (Meta?.FeatureLevel ?? FeatureLevels.LastImmediate);
        if (isRestored || isRaised || meta.IsReadOnly(name) || meta.Access.Version != (Meta?.Access.Version ?? 0))
        {
            effects.Enqueue(new ClusterEffect.Save(MetaStateCodec.Encode(meta)));
        }

        operations.Departed.Follow(Meta, meta);
        controller.ForgetDeparted(meta, view.There);
        Meta = meta;
        if (view.Local is { Leads: not null })
        {
            follower.Publish(meta, view);
        }
    }

    /// <summary>Have this done to the cluster; answered once, by <see cref="ClusterEffect.AnswerOperation{TAsker}"/>.</summary>
    /// <param name="id">The same again is the same operation, whichever node it is told to.</param>
    public void Ask(TAsker asker, RequestId id, OperationBody operation, TimeSpan wait)
    {
        operations.Ask(asker, id, operation, After(wait));
        LookAtAskers();
    }

    /// <summary>Sends a change of users and roles, of the origin or of the feature level to g0's leader. It may get
    /// lost, so the caller repeats it until g0's state shows the outcome.</summary>
    public void Propose(MetaCommand change)
    {
        var mayPropose = change is RaiseLevel
            ? view.Local is not { Leads: not null } || !MustWait(change)
            : Meta?.FeatureLevel >= MetaCommandCodec.LevelOf(change);
        if (mayPropose)
        {
            proposals.Propose(change, view.Local, accessTurns.Next(Meta, view.There));
        }
    }

    /// <summary>What is g0's state, with nothing missing that was acknowledged by now? Answered once, by <see cref="ClusterEffect.AnswerState{TAsker}"/>.</summary>
    public void AskState(TAsker asker, TimeSpan wait)
    {
        confirmations.Ask(After(wait), answer => effects.Enqueue(new ClusterEffect.AnswerState<TAsker>(asker, answer)));
        LookAtAskers();
    }

    /// <summary>An application would have a group led elsewhere. Where it cannot be, nothing happens.</summary>
    /// <param name="from">Leads it now.</param>
    /// <param name="to"><c>host:port</c> of the node's actor system.</param>
    public void MoveLeader(GroupId group, NodeName from, string to)
    {
        if (Meta is not null && LeaderWish.Next(Meta, group, to, FitOf) is { } move)
        {
            effects.Enqueue(new ClusterEffect.HandOver(move, from));
        }

        LeaderFit FitOf(Placement placement, NodeName node) =>
            preference.FitOf(Meta!, placement, node, rival => rival.Node == name || view.There.Contains(rival.Node));
    }

    /// <summary>Answers <see cref="ClusterEffect.Confirm"/>.</summary>
    /// <param name="state">After a linearizable read that began when it was asked.</param>
    public void Confirmed(NodeName? asker, MetaQuestion question, MetaState state)
    {
        if (asker is { } node)
        {
            effects.Enqueue(new ClusterEffect.Tell(node, ClusterMessageKind.Confirmation, MetaConfirmations.Encode(question, state)));
        }
        else
        {
            confirmations.Confirmed(question.Number, state, Meta);
        }

        LookAtAskers();
    }

    /// <exception cref="CoreFormatException">The message cannot be read.</exception>
    /// <exception cref="ArgumentException">There are too few bytes.</exception>
    public void Receive(NodeName from, ClusterMessageKind kind, ReadOnlyMemory<byte> body)
    {
        switch (kind)
        {
            case ClusterMessageKind.Propose:
                proposals.Receive(body, view.Local);
                break;
            case ClusterMessageKind.AskState:
                follower.Answer(from, body, Meta, view);
                break;
            case ClusterMessageKind.State:
                effects.Enqueue(new ClusterEffect.Adopt(MetaStateCodec.Decode(body), body));
                break;
            case ClusterMessageKind.AskConfirmation:
                var question = MetaQuestion.Decode(body.Span);
                if (view.Local is { MayConfirm: true })
                {
                    // Else it stays unanswered, and the next node is asked.
                    effects.Enqueue(new ClusterEffect.Confirm(from, question));
                }

                break;
            case ClusterMessageKind.Confirmation:
                confirmations.Receive(body, Meta);
                LookAtAskers();
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(kind), kind, "unknown kind of meta group message");
        }
    }

    /// <summary>A node of an earlier release has said hello. After a recovery it stops only if a state bars it by name,
    /// and otherwise deletes its replicas. So one that is not a member gets a state that bars it, even if the survivors
    /// have never known it.</summary>
    public void Greeted(NodeRecord node)
    {
        if (Meta is { Recovery: { } recovery } && !Registration.IsDrained(Meta, node)
            && Meta.Nodes.GetValueOrDefault(node.Name)?.Incarnation != node.Incarnation)
        {
            var barring = Meta with { Recovery = recovery with { Barred = [new(node.Name, node.Incarnation)] } };
            effects.Enqueue(
                new ClusterEffect.Tell(node.Name, ClusterMessageKind.State, MetaStateCodec.Encode(barring)));
        }
    }

    /// <summary>What a node says of itself, this one included.</summary>
    public void Heard(NodeFacts report)
    {
        controller.Heard(report);
        arrival.Heard(report);
        levelWait.Heard(Meta, report);
    }

    /// <summary>Does what is next; on a timer too, for a proposal that was lost with its leader is made again by the next one.</summary>
    /// <param name="own">What this node says of itself; only called where it is needed.</param>
    public void Direct(Func<NodeFacts> own)
    {
        if (view is { Local.Leads: { } term, Bootstrap: { } bootstrap })
        {
            if (controller.Look(view.Now, term, Meta, view.There, view.Stopping))
            {
                controller.Heard(own());
                effects.Enqueue(new ClusterEffect.AskReports());
            }

            var step = controller.Next(Meta, bootstrap);
            if (step?.Reason is { } reason)
            {
                effects.Enqueue(new ClusterEffect.Explain(reason));
            }

            // The replacement of a node is refused whenever the node comes back, which is no failure.
            if (step is ControllerStep.Propose { Command: FinishOperation { Outcome: OperationRefused refused } finish }
                && finish.Operation != warnedOf
                && Meta?.OperationOf(finish.Operation)?.Body is not Drain { Retirement: not null })
            {
                warnedOf = finish.Operation;
                effects.Enqueue(new ClusterEffect.Warn($"Operation {finish.Operation} has failed: {refused.Reason}"));
            }

            switch (step)
            {
                case ControllerStep.Propose next:
                    effects.Enqueue(new ClusterEffect.Propose(MetaCommandCodec.Encode(next.Command)));
                    break;
                case ControllerStep.HandOver next:
                    effects.Enqueue(new ClusterEffect.HandOver(next.Move, next.From));
                    break;
                default:
                    break;
            }
        }

        arrival.Look(Meta, view, own);
        departure.Look(Meta, view);
        LookAtAskers();
    }

    public bool TryNextEffect([NotNullWhen(true)] out ClusterEffect? effect) => effects.TryDequeue(out effect);

    private bool MustWait(MetaCommand command) => command switch
    {
        RegisterNode register => MustWaitToRegister(register.Node),
        RaiseLevel raise => Meta is null || !controller.IsSupported(Meta, raise.FeatureLevel),
        _ => false,
    };

    private bool MustWaitToRegister(NodeRecord node) =>
        controller.IsElsewhere(node, view.There.Where(other => Meta?.IsReadOnly(other) != true))
        || (Meta is not null && controller.MayIgnoreReadOnly(Meta, node));

    private MonotonicTime After(TimeSpan wait) => new(view.Now.Milliseconds + (long)wait.TotalMilliseconds);

    private void LookAtAskers()
    {
        // Operations first: they may have something confirmed.
        operations.Look(Meta, view);
        confirmations.Look(Meta, view);
    }
}

using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Makes all of one node's decisions about the meta group (g0). It keeps the node's copy of g0's state
/// current, forwards local requests to g0's leader, and talks to the controller while this node is that leader.
/// </summary>
/// <remarks>
/// <para>The class does no I/O, reads no clock and is not thread-safe. <c>NodeCore</c> drives it from the node's actor.
/// For each input, it calls <see cref="SetView"/> with the current view, then the input method, and then
/// <see cref="TryNextEffect"/> until no effect is left. Effects must be carried out in that order.</para>
/// <para><see cref="Tick"/> is called once a second. <see cref="Reconcile"/> is called on a timer too, and sooner while
/// <see cref="IsBusy"/> is true. Messages and proposals may be lost, so these calls repeat them until g0's state shows
/// their outcome.</para>
/// <para><see cref="Meta"/> changes only in <see cref="ApplyState"/>. It may lag behind g0, so a caller that needs the
/// latest state uses <see cref="AskState"/>.</para>
/// </remarks>
/// <typeparam name="TAsker">Identifies a caller. The value is returned with the answer to that caller's
/// request.</typeparam>
internal sealed class ClusterNode<TAsker>
{
    private readonly Queue<ClusterEffect> effects = [];
    private readonly ControllerMailbox controller;
    private readonly MetaProposals proposals;
    private readonly MetaFollower follower;
    private readonly MetaConfirmations confirmations;
    private readonly OperationWaiters<TAsker> operations;
    private readonly MetaNodeRotation proposalTargets = new();
    private readonly NodeName name;
    private readonly int replicasWanted;
    private readonly ReadinessGate arrival;
    private readonly ShutdownGate departure;
    private readonly LastPointGate lastPoint;
    private readonly LeaderPreference preference;
    private readonly LevelWait levelWait;
    private ClusterView view = new(default, [], [], [], null, null);

    /// <summary>Creates the logic for a node that has no state of g0 yet.</summary>
    /// <param name="settings">The settings that the node shares with the controller.</param>
    /// <param name="newRequest">Returns a new request ID on each call.</param>
    /// <param name="firstQuestion">A random number from which <see cref="MetaConfirmations"/> numbers its
    /// questions.</param>
    public ClusterNode(
        NodeRecord self,
        PlannerSettings settings,
        Func<RequestId> newRequest,
        long firstQuestion,
        HostTraits? host = null)
    {
        (name, replicasWanted, host) = (self.Name, settings.ReplicasWanted, host ?? new HostTraits());
        controller = new ControllerMailbox(effects);
        preference = new LeaderPreference(settings.PreferredLeaderZone, Distances);
        Links = new LinkMap(self.Name);
        proposals = new MetaProposals(effects, ProposeChecked);
        follower = new MetaFollower(self, effects, proposals, newRequest);
        confirmations = new MetaConfirmations(effects, firstQuestion);
        operations = new OperationWaiters<TAsker>(effects, proposals, confirmations);
        var retirements = new Retirements(proposals, newRequest);
        arrival = new ReadinessGate(self, settings, host, effects, retirements, confirmations);
        lastPoint = new LastPointGate(self.Name, host, effects);
        departure = new ShutdownGate(self, host, retirements, lastPoint);
        Upgrade = new UpgradeGate(effects);
        levelWait = new LevelWait(host.FeatureLevel, settings.LevelPolicy, host.SavedLevelWait, host.IsNew, effects);
    }

    /// <summary>The newest state of g0 that this node has applied. Null until it has one.</summary>
    public MetaState? Meta { get; private set; }

    public UpgradeGate Upgrade { get; }

    /// <summary>What this node knows of the links between nodes. The caller sets it before <see cref="Tick"/>.
    /// </summary>
    public LinkMap Links { get; set; }

    /// <summary>The round trips in <see cref="Links"/>, with short-lived increases filtered out.</summary>
    public NodeDistances Distances { get; } = new();

    /// <inheritdoc cref="LeaderPreference.SuccessorRanks"/>
    public ImmutableDictionary<NodeName, int> SuccessorRanks =>
        Meta is null ? ImmutableDictionary<NodeName, int>.Empty : preference.SuccessorRanks(Meta, name);

    /// <inheritdoc cref="ControllerMailbox.Status"/>
    public ControllerStatus? Controller => controller.Status;

    /// <summary>Whether a caller is waiting or a change is in progress. If so, call <see cref="Reconcile"/> soon,
    /// without waiting for the node's next tick.</summary>
    public bool IsBusy => operations.HasWaiters || confirmations.HasWaiters
        || (view.Local is { Leads: not null } && ClusterController.IsBusy(Meta))
        || (Meta is not null && (arrival.WaitingFor is not null || view.Stopping.Contains(name)));

    /// <inheritdoc cref="ReadinessGate.WaitingFor"/>
    public string? WaitingFor => arrival.WaitingFor;

    /// <inheritdoc cref="ReadinessGate.MayHaveBeenReplaced"/>
    public bool MayHaveBeenReplaced => arrival.MayHaveBeenReplaced;

    /// <summary>A warning that names the groups that one more failure would stop. Null if there are none.</summary>
    /// <remarks>The cluster may have gone on without a node that has restarted, and may then have too few voters for
    /// the loss of one. That is not so if one of the node's replicas still has a leader.</remarks>
    /// <param name="votersOf">As for <see cref="Redundancy.Warning"/>.</param>
    public string? RedundancyWarning(
        Func<GroupId, IReadOnlyCollection<ReplicaId>?>? votersOf = null, bool knowsLeader = false) =>
        Meta is null ? null : Redundancy.Warning(Meta, name, view, replicasWanted, votersOf)
            ?? (arrival.IsUnconfirmed && !knowsLeader ? "this node has not heard from its cluster yet" : null);

    /// <summary>Whether this node, which is stopping, may close its replicas now.</summary>
    public ShutdownDecision Departure => Meta is { IsBelowOldestLevel: true } || Upgrade.Refusal is not null
        ? new(MustWait: false)
        : departure.Decide(Meta, view, arrival.MayHaveBeenReplaced);

    /// <inheritdoc cref="Controller.LevelWait.Report"/>
    public LevelWaitReport? LevelWait => levelWait.Report;

    /// <summary>Sets the time and the node's view of the cluster. Call it before every other input.</summary>
    /// <remarks>A read-only node has the voters confirm the meta group's state, because its own copy may be far
    /// behind.</remarks>
    public void SetView(ClusterView now)
    {
        view = now.Local is { } local && Meta?.IsReadOnly(name) == true
            ? now with { Local = local with { MayConfirm = false } }
            : now;
        controller.StartOrStop(view);
    }

    /// <summary>Does the node's periodic work. Call it once a second.</summary>
    public void Tick()
    {
        Distances.Update(view.Now, Meta?.VotingNodes.Keys ?? [], Links);
        Upgrade.Tick(view);
        follower.Tick(Meta, view);
        if (Upgrade.IsOpen)
        {
            levelWait.Tick(Meta!, name, view);
        }
    }

    /// <summary>Applies a newer state of g0. If this node leads g0, it also sends the state to the other
    /// nodes.</summary>
    public void ApplyState(MetaState meta)
    {
        // A replica of g0 that restarts without a leader may not apply the end of its log. Without a saved copy, its
        // node would then accept credentials that were revoked, or wait for a restore that is over.
        // A read-only node saves every state, because it has to route by it after a restart without any voter.
        // A node must also know from its start that its cluster was restored, because that one never yields.
        var isRestored = (Meta is { Origin.IsRestoring: true } && !meta.Origin.IsRestoring)
            || meta.Origin.HeldFor != Meta?.Origin.HeldFor
            || meta.Origin.Point != (Meta?.Origin.Point ?? "");

        // An older version that is started here learns from the saved state that it must not serve. Otherwise only its
        // replica of g0 would stay down. This version learns from it that it need not listen first.
        var isRaised = meta.FeatureLevel > (Meta?.FeatureLevel ?? 0);
        Upgrade.Apply(meta);
        if (Upgrade.IsOpen
            && (isRestored || isRaised || meta.IsReadOnly(name) || meta.Access.Version != (Meta?.Access.Version ?? 0)))
        {
            effects.Enqueue(new ClusterEffect.Save(MetaStateCodec.Encode(meta)));
        }

        Meta = meta;
        if (view.Local is { Leads: not null } && Upgrade.IsOpen)
        {
            follower.Publish(meta, view);
        }
    }

    /// <summary>Submits a cluster operation. The caller gets exactly one
    /// <see cref="ClusterEffect.AnswerOperation{TAsker}"/>.</summary>
    /// <param name="id">Identifies the operation. A retry with the same ID is the same operation, on whichever node it
    /// is submitted.</param>
    public void RequestOperation(TAsker asker, RequestId id, OperationBody operation, TimeSpan wait)
    {
        operations.Ask(asker, id, operation, DeadlineAfter(wait));
        AdvanceWaiters();
    }

    /// <summary>Sends a change of users and roles, of the origin or of the feature level to g0's leader. It may get
    /// lost, so the caller repeats it until g0's state shows the outcome.</summary>
    public void Propose(MetaCommand change)
    {
        var mayPropose = change is RaiseLevel || Meta?.FeatureLevel >= MetaCommandCodec.LevelOf(change);
        if (mayPropose && view.Local is { Leads: not null })
        {
            ProposeChecked(change);
        }
        else if (mayPropose && !MustWait(change))
        {
            proposals.Propose(change, view.Local, proposalTargets.Next(Meta, view.Reachable));
        }
    }

    /// <summary>Requests a state of g0 that contains every change acknowledged so far. The caller gets exactly one
    /// <see cref="ClusterEffect.AnswerState{TAsker}"/>.</summary>
    public void AskState(TAsker asker, TimeSpan wait)
    {
        confirmations.Ask(
            DeadlineAfter(wait), answer => effects.Enqueue(new ClusterEffect.AnswerState<TAsker>(asker, answer)));
        AdvanceWaiters();
    }

    /// <summary>Moves a group's leader at an application's request. If the move is not allowed, nothing
    /// happens.</summary>
    /// <param name="from">The node that leads the group now.</param>
    /// <param name="to">The <c>host:port</c> of the new leader's actor system.</param>
    public void MoveLeader(GroupId group, NodeName from, string to)
    {
        if (Meta is not null && RequestedLeaderMove.Next(Meta, group, to, FitOf) is { } move)
        {
            effects.Enqueue(new ClusterEffect.HandOver(move, from));
        }

        LeaderFit FitOf(Placement placement, NodeName node) =>
            preference.FitOf(
                Meta!, placement, node, rival => rival.Node == name || view.Reachable.Contains(rival.Node));
    }

    /// <summary>Receives the result of a <see cref="ClusterEffect.Confirm"/>.</summary>
    /// <param name="state">The result of a linearizable read that began after the effect was issued.</param>
    public void Confirmed(NodeName? asker, MetaQuestion question, MetaState state)
    {
        if (asker is { } node)
        {
            effects.Enqueue(new ClusterEffect.Tell(
                node, ClusterMessageKind.Confirmation, MetaConfirmations.Encode(question, state)));
        }
        else
        {
            confirmations.Confirmed(question.Number, state, Meta);
        }

        AdvanceWaiters();
    }

    /// <summary>Handles a message from another node.</summary>
    /// <exception cref="CoreFormatException">The message cannot be read.</exception>
    /// <exception cref="ArgumentException">The message is too short.</exception>
    public void Receive(NodeName from, ClusterMessageKind kind, ReadOnlyMemory<byte> body)
    {
        switch (kind)
        {
            case ClusterMessageKind.Propose:
                proposals.Receive(body, view.Local);
                break;
            case ClusterMessageKind.AskState:
                follower.Answer(from, body, Upgrade.IsOpen ? Meta : null, view);
                break;
            case ClusterMessageKind.State:
                var state = MetaStateCodec.Decode(body);
                Upgrade.StateReceived(from, state);
                effects.Enqueue(new ClusterEffect.Adopt(state, body));
                break;
            case ClusterMessageKind.AskConfirmation:
                var question = MetaQuestion.Decode(body.Span);
                if (view.Local is { MayConfirm: true })
                {
                    // A node that cannot confirm does not answer, and the sender then asks the next node.
                    effects.Enqueue(new ClusterEffect.Confirm(from, question));
                }

                break;
            case ClusterMessageKind.Confirmation:
                confirmations.Receive(body, Meta);
                AdvanceWaiters();
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(kind), kind, "unknown kind of meta group message");
        }
    }

    /// <summary>Records a node's report, which may be this node's own.</summary>
    public void RecordReport(NodeFacts report)
    {
        controller.Tell(new ControllerInput.Report(report));
        arrival.RecordReport(report);
        levelWait.RecordReport(Meta, report);
    }

    /// <summary>Begins a round of the controller if this node leads g0, and advances the node's readiness, its
    /// shutdown and its waiting callers. Call it on a timer too, so that a proposal that was lost with its leader is
    /// made again.</summary>
    /// <param name="own">Builds this node's report. It is called only if the report is needed.</param>
    public void Reconcile(Func<NodeFacts> own)
    {
        controller.BeginRound(Meta, view, Distances);
        if (Meta is not { IsBelowOldestLevel: true })
        {
            arrival.Check(Meta, view, own);
        }

        CheckDeparture();
        AdvanceWaiters();
    }

    /// <summary>Carries out an answer of the controller.</summary>
    /// <param name="own">As for <see cref="Reconcile"/>.</param>
    public void ControllerAnswered(ControllerOutput output, Func<NodeFacts> own)
    {
        if (controller.Receive(output, own))
        {
            controller.BeginRound(Meta, view, Distances);
        }
    }

    /// <summary>Notes that the application has stopped on a node that has backups. From now on,
    /// <see cref="Departure"/> waits for a last restore point if one is due.</summary>
    public void AllowLastPoint()
    {
        lastPoint.IsFinished = true;
        CheckDeparture();
    }

    /// <inheritdoc cref="LastPointGate.AttemptEnded"/>
    public void LastPointEnded(bool isPublished)
    {
        lastPoint.AttemptEnded(isPublished);
        CheckDeparture();
    }

    /// <summary>Call it at once when another node has begun to stop, or its entry in
    /// <see cref="ClusterView.LastPoint"/> has changed. That node may be gone before the next step, and would then look
    /// like one whose link has broken.</summary>
    public void CheckDeparture() => departure.Check(Upgrade.IsOpen ? Meta : null, view, arrival.MayHaveBeenReplaced);

    /// <summary>Dequeues the oldest effect that the caller has yet to carry out.</summary>
    public bool TryNextEffect([NotNullWhen(true)] out ClusterEffect? effect) => effects.TryDequeue(out effect);

    /// <summary>Whether this command must be dropped for now. Its sender will propose it again.</summary>
    private bool MustWait(MetaCommand command) => command is ReplaceAccess && lastPoint.RefusesWrites;

    /// <summary>Proposes a command on g0's leader. The controller checks those that depend on the nodes' reports.
    /// </summary>
    private void ProposeChecked(MetaCommand command)
    {
        if (command is RegisterNode or RaiseLevel)
        {
            controller.Tell(new ControllerInput.Proposal(command, Meta, view));
        }
        else if (!MustWait(command))
        {
            effects.Enqueue(new ClusterEffect.Propose(MetaCommandCodec.Encode(command)));
        }
    }

    private MonotonicTime DeadlineAfter(TimeSpan wait) => new(view.Now.Milliseconds + (long)wait.TotalMilliseconds);

    private void AdvanceWaiters()
    {
        // Operations come first, because they may request a confirmation, which the second call then sends.
        operations.Advance(Meta, view);
        confirmations.Advance(Meta, view);
    }
}

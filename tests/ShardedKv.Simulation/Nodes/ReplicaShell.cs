using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Members;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Simulation.Cluster;
using ShardedKv.Simulation.Disks;
using ShardedKv.Simulation.Failover;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Nodes;

/// <summary>One replica's process around the pure <see cref="GroupReplica{TOrigin}"/>: what the product's replica actor is on a node. It brings
/// inputs in and carries effects out in their order; its parts do what takes time.</summary>
internal sealed class ReplicaShell
{
    private readonly ReplicaContext _context;
    private readonly JournalWriter _journal;
    private readonly Applier _applier;
    private readonly KeyReader _reads;
    private readonly SnapshotTransfers _snapshots;
    private readonly OperatorOrders _operator;
    private readonly HandOffPeers _handOffs;
    private readonly ReplicaWitness _witness;
    private readonly RaftPeers _peers;
    private readonly ReplicaNews? _news;
    private bool _carriesOut;

    public ReplicaShell(World world, SimulatedNode node, ReplicaDisk disk, ulong seed)
    {
        _context = new ReplicaContext(world, node, disk, seed, CarryOut);
        _journal = new JournalWriter(_context);
        _handOffs = new HandOffPeers(_context);
        _reads = new KeyReader(_context);
        _applier = new Applier(_context, _reads);
        _snapshots = new SnapshotTransfers(_context, _reads);
        _operator = new OperatorOrders(_context);
        Cuts = new CutKeeper(_context);
        _witness = new ReplicaWitness(_context);
        _peers = new RaftPeers(_context, _witness, _operator);
        _news = node.Cluster is { } cluster ? new ReplicaNews(_context, cluster) : null;
    }

    public ReplicaDisk Disk => _context.Disk;

    public CutKeeper Cuts { get; }

    public ReplicaStatus Status => _context.Replica.Status;

    public bool IsOver => _context.IsOver;

    /// <summary>As its life has said last.</summary>
    public bool Leads => _witness.Leads;

    public bool HasCaughtUp => _context.Replica.HasCaughtUp;

    /// <summary>As in <see cref="ReplicaWitness"/>.</summary>
    public void JudgeLease() => _witness.JudgeLease();

    /// <summary>What was asked of this life and has no answer.</summary>
    public int Waiting => _context.Replica.Waiting + _operator.Waiting;

    /// <summary>The process died, or the replica was removed from the node.</summary>
    public void End()
    {
        _context.IsOver = true;
        Cuts.Dispose();
        _witness.Ended();
    }

    /// <param name="campaignsFirst">On an empty log, the replica stands for election at once.</param>
    public void Begin(bool campaignsFirst) => Input(() =>
    {
        Update();
        _context.Replica.Tick(_context.AnyMachine.LogTime);
        if (campaignsFirst && Status is { LastLog.Index.Value: 0, Term.Value: 0 })
        {
            _context.Replica.Campaign();
        }
    });

    /// <summary>A replica that sleeps may be left out. A leader needs the rare ticks that a real node gives it while a
    /// read-only replica is behind, because that replica may not know whom to ask.</summary>
    public void Tick()
    {
        _context.Replica.Links = _context.World.Links?.MapAt(_context.Node.Number) ?? _context.Replica.Links;
        var isLeftOut = _context.Replica.IsResting && !_context.Random.Chance(_context.World.Scenario.SleepTickPercent)
            && !(_context.Replica.Status is var status
                && status.Followers.Any(follower => follower.IsReadOnly && follower.Match < status.LastLog.Index));
        Input(() =>
        {
            Locate();
            if (isLeftOut)
            {
                _context.Replica.Update(_context.Shards?.FirstExpiry);
            }
            else if (_context.Replica.Tick(_context.AnyMachine.LogTime, _context.Shards?.FirstExpiry))
            {
                _witness.Ticked();
            }

            _context.Replica.FinishTransactions(_context.Shards?.FirstUnfinished);
        });
    }

    /// <summary>What a leader tells of its members; null: nothing now, or it is none.</summary>
    public GroupMembersFact? Fact => Leads && GroupMembers.Settled(Status) is { } members
        ? new GroupMembersFact(Disk.Replica, members, _context.Replica.PlacementVersion)
        : null;

    /// <summary>The node knows of a newer state of the cluster: a group that sleeps wakes to follow it.</summary>
    public void Learned() => Input(Update);

    /// <summary>Proposes a command to the meta group.</summary>
    public void Propose(ReadOnlyMemory<byte> command) => Input(() => _context.Replica.Propose(command));

    public void Confirm(StateRead read) => Input(() => _context.Replica.Read(read));

    public void ReportSilenceInVotes() => Input(() => _context.Replica.ReportSilenceInVotes());

    public void Halt(HaltOrder order) => Input(() => _context.Replica.Halt(order));

    /// <summary>What a recovery learns of this replica.</summary>
    public ReplicaFindings Findings()
    {
        using var store = Disk.Store.Snapshot();
        return ReplicaFindings.Of(Disk.Group, Status, HasCaughtUp, HoldsShards ? store : null);
    }

    /// <summary>The controller wants another replica to lead.</summary>
    public void HandOver(ReplicaId to) => Input(() => _operator.HandOver(to));

    /// <summary>False for the meta group, which has no <see cref="Machine"/>.</summary>
    public bool HoldsShards => _context.Shards is not null;

    public (TimeSpan Time, MonotonicTime At) LogLatency => _context.Replica.JournalLatency;

    /// <summary>What the group serves and hands over, as this replica has applied it.</summary>
    public ShardGroupMachine Machine => _context.Machine;

    /// <summary>Goes on while the group is idle, which that of its machine does not.</summary>
    public LogTime LogTime => _context.Replica.LogTime ?? Machine.LogTime;

    /// <summary>Some other node is thought lost.</summary>
    public void Suspect(ReplicaId replica) => Input(() => _context.Replica.NodeSuspected(replica));

    public void ChangeMembers(Membership target, Action<MembershipAnswer> answered) => Input(() => _operator.ChangeMembers(target, answered));

    public void TransferLeadership(ReplicaId target, Action<TransferAnswer> answered) => Input(() => _operator.TransferLeadership(target, answered));

    public void Receive(Packet packet)
    {
        if (!_context.IsOver && !_reads.TryAnswerDirectly(packet) && !_reads.TryShareRound(packet, Take))
        {
            Take(packet);
        }
    }

    /// <summary>What goes with a read that this node sends now.</summary>
    public SenderTerm? SenderTerm => !IsOver && _reads.Permit is { } permit
        ? new(new(Disk.Group, Disk.Replica, permit.Authority.Term), _context.Checks.Log(Disk.Group).Last)
        : null;

    public bool Agrees(TermCheck check) => _reads.Permit?.Agrees(Disk.Replica, check) == true;

    public SimulatedNode? NodeOf(ReplicaId replica) => _context.NodeOf(replica);

    private void Take(Packet packet) => Input(() =>
    {
        switch (packet)
        {
            case RaftPacket raft:
                _peers.Receive(raft);
                break;
            case RequestPacket { IsWrite: true } request:
                _context.Replica.Write(new Caller(request), request.Bytes);
                break;
            case RequestPacket request:
                _reads.Ask(request);
                break;
            case ReadPacket read:
                _reads.Ask(read);
                break;
            case HandOffPacket handOff:
                _handOffs.Receive(handOff);
                break;
            case SnapshotPacket snapshot when snapshot.For == Disk.Replica:
                _snapshots.Receive(snapshot);
                break;
            default:
                break;
        }
    });

    private void Update()
    {
        Locate();
        if (_context.Node.Meta is { } meta)
        {
            // Where an operator changes the members, the group must not follow its placement by itself.
            var isTended = _context.World.Scenario.Members is null;
            _context.Replica.Update(isTended ? meta with { Placements = meta.Placements.Remove(Disk.Group) } : meta);
        }
    }

    private void Locate()
    {
        var nodes = _context.Locations();
        _context.Replica.SetLocations(nodes);
        _context.Replica.SetDiskReports(_context.World.DiskNews.Reports);
        _context.Replica.RefuseWrites(_context.Node.Cluster?.Links.OwnStep >= LastPointStep.Refusing);
        _witness.Told(nodes, _context.World.DiskNews.Reports);
    }

    private void Input(Action input)
    {
        if (!_context.IsOver)
        {
            _context.Replica.SetTime(_context.Node.Clock.Now);
            input();
            CarryOut();
        }
    }

    /// <summary>The process may die before any effect.</summary>
    private void CarryOut()
    {
        if (_carriesOut)
        {
            return;
        }

        _carriesOut = true;
        while (!_context.IsOver && _context.Replica.TryNextEffect(out var effect) && _context.Node.Lives())
        {
            _reads.Permit = _context.Replica.RenewPermit();
            _context.World.Time.Step();
            CarryOut(effect);
        }

        _carriesOut = false;
        _reads.Permit = _context.Replica.RenewPermit();
        _witness.CarriedOut();
        _news?.Tell();
    }

    private void CarryOut(DriverEffect effect)
    {
        switch (effect)
        {
            case WriteJournal write:
                _journal.Write(write);
                break;
            case DeleteJournal delete:
                _journal.Delete(delete);
                break;
            case Send send:
                _peers.Send(send.Message);
                break;
            case ApplyEntry<Caller> apply:
                _applier.Add(apply);
                break;
            case AnswerRequests<Caller> answer:
                _witness.Refuses(answer.Reply, answer.Origins);
                foreach (var caller in answer.Origins)
                {
                    _reads.Refuse(caller, answer.Reply);
                }

                break;
            case AskNode ask:
                _handOffs.Ask(ask);
                break;
            case AnswerGroup<Caller> answer:
                _handOffs.Answer(answer);
                break;
            case ReadShard<Caller> read:
                _handOffs.Read(read);
                break;
            case CopyDiffers copy:
                _context.Trace.Line(_context.Who, $"copied {copy.Shard} wrongly");
                break;
            case MakeSnapshot make:
                _snapshots.Make(make.Id);
                break;
            case DropSnapshot drop:
                _snapshots.Drop(drop.Id);
                break;
            case FetchSnapshot fetch:
                _snapshots.Fetch(fetch.Snapshot);
                break;
            case SwapStore swap:
                _snapshots.Swap(swap.Snapshot);
                break;
            case ReadKeys<Caller> reads:
                _reads.Serve(reads);
                break;
            case ServeCut<Caller> cut:
                Cuts.Serve(cut);
                break;
            case FindExpired look:
                _reads.Find(look);
                break;
            case FindUnfinished look:
                _reads.Find(look);
                break;
            case StateConfirmed { Read: KeeperRead read }:
                read.Answered(((MetaGroupMachine)_context.AnyMachine).State);
                break;
            case StateNotConfirmed { Read: KeeperRead read }:
                read.Answered(null);
                break;
            case StateConfirmed { Read: MetaRead read }:
                _news!.Confirmed(read);
                break;
            case StateNotConfirmed { Read: MetaRead }:
                // The node that wants to know asks again.
                break;
            case StateConfirmed { Read: LookupQuestion round }:
                round.Confirmed();
                break;
            case StateNotConfirmed { Read: LookupQuestion refused }:
                refused.Refused();
                break;
            case StateConfirmed confirmed:
                _reads.Serve((ForwardedRead)confirmed.Read);
                break;
            case StateNotConfirmed { Read: ForwardedRead refused } refusal:
                _reads.Refuse(refused.Read.Origin, Refusals.Reply(refusal.Kind, null));
                break;
            case AnswerMembership answer:
                _operator.Answer(answer);
                break;
            case AnswerTransfer answer:
                _operator.Answer(answer);
                break;
            case LeadershipChanged changed:
                _witness.Told(changed.Status);
                break;
            case ReplicaStops stop:
                _context.Trace.Line(_context.Who, $"stops: {stop.Reason}");
                End();
                _context.Node.Stopped(this, stop);
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }
}

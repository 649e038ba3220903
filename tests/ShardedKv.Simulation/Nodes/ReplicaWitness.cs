using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Nodes;

/// <summary>Tells those who judge what one replica does.</summary>
internal sealed class ReplicaWitness
{
    private readonly ReplicaContext _context;
    private readonly CheckQuorumCheck _quorum;
    private readonly CatchUpCheck _catchUp;
    private readonly WriteRefusalCheck _refusals;
    private bool _sleeps;
    private Term _ledTerm;

    public ReplicaWitness(ReplicaContext context)
    {
        _context = context;
        var (world, disk) = (context.World, context.Disk);
        _quorum = new CheckQuorumCheck(disk.Replica, world.Scenario.Raft.ElectionTicksMax);
        _catchUp = new CatchUpCheck(disk, world.Checks.Log(disk.Group).Last);
        _refusals = new WriteRefusalCheck(disk);
        world.Checks.Started(disk);
        world.Trace.Line(context.Who, $"starts at {disk.Store.Applied}, log {disk.Journal.Durable.Start} to {disk.Journal.Durable.Last}");
    }

    /// <summary>As its life has said last.</summary>
    public bool Leads { get; private set; }

    public void Ended() => Leads = false;

    public void Heard(Message message)
    {
        _quorum.Heard(message.From);
        _context.Checks.Received(_context.Disk, message, _context.Replica.Status.LastLog);
    }

    public void Told(
        ImmutableSortedDictionary<ReplicaId, NodeName> nodes, ImmutableDictionary<NodeName, DiskReport> disks) =>
        _refusals.Told(nodes, disks, _context.Replica.Status.Membership);

    public void Refuses(KvReply reply, IEnumerable<Caller> callers)
    {
        if (reply is ReadOnly && _context.Checks.AreOn)
        {
            _refusals.Refused(_context.Replica.Status.Membership);
            foreach (var request in callers.Select(caller => caller.Packet).OfType<RequestPacket>())
            {
                _refusals.Refused(request.Bytes);
            }
        }
    }

    public void Ticked()
    {
        if (Leads && _context.Checks.AreOn && _context.Replica.Status.Role == ReplicaRole.Leader
            && !_context.Replica.IsAsleep)
        {
            _quorum.LeadsOn(_context.Disk.Group, _context.Disk.Journal.Written.Membership);
        }
        else
        {
            _quorum.Rests();
        }
    }

    /// <summary>All effects of an input are carried out.</summary>
    public void CarriedOut()
    {
        if (!_context.IsOver && _context.Checks.AreOn)
        {
            _catchUp.Look(_context.Replica.HasCaughtUp);
        }

        NoticeSleep();
        JudgeLease();
    }

    /// <summary>Another was elected, or this one has done something.</summary>
    public void JudgeLease()
    {
        if (Leads && !_context.IsOver && _context.World.Scenario.Raft.Lease is not null)
        {
            _context.Checks.Leads(
                _context.Disk, _ledTerm, () => _context.Driver.HoldsLease(_ledTerm, _context.Node.Clock.Now));
        }
    }

    public void Told(ReplicaStatus status)
    {
        _context.Trace.Line(_context.Who, $"{status.Role} in {status.Term}, follows {status.Leader}");
        Leads = status.Role == ReplicaRole.Leader;
        if (status.Role is ReplicaRole.Candidate or ReplicaRole.Leader)
        {
            _context.Node.IsInElection();
        }

        switch (status.Role)
        {
            case ReplicaRole.Leader:
                _quorum.Rests();
                _ledTerm = status.Term;
                _context.Checks.Led(_context.Disk, status.Term);
                foreach (var other in _context.World.Nodes)
                {
                    other.Find(_context.Disk.Group)?.JudgeLease();
                }

                break;
            case ReplicaRole.Candidate:
                _context.Checks.Campaigns(_context.Disk, status.Term);
                break;
            default:
                break;
        }
    }

    private void NoticeSleep()
    {
        var isAsleep = !_context.IsOver && _context.Replica.IsAsleep;
        if (isAsleep)
        {
            SleepCheck.Sleeps(_context.Disk, _context.Replica.Status);
        }

        var sleeps = isAsleep && Leads;
        if (sleeps && !_sleeps)
        {
            _context.Trace.Line(_context.Who, "sleeps");
            _context.Checks.Slept(_context.Disk, _ledTerm);
        }

        if (sleeps || _sleeps)
        {
            _quorum.Rests();
        }

        _sleeps = sleeps;
    }
}

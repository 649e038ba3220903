using ShardedKv.Core.Requests;
using ShardedKv.Engine.Failover;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Faults;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Failover;

/// <summary>Runs members with leases while they and the store's nodes fail. It stands in for Akka.Cluster: a member is
/// removed as soon as any other knows its verdict, and the oldest one runs a singleton.</summary>
internal sealed class FailoverRun(World world)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan FaultPauseMax = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(120);

    private readonly SeededRandom _random = world.Source("members");
    private readonly List<SimulatedMember> _all = [];
    private readonly List<SimulatedMember> _members = [];
    private (SimulatedMember One, SimulatedMember Other)? _brokenLink;
    private int _ids;

    public SimulatedMember? Oldest => _members.FirstOrDefault();

    public void Run()
    {
        for (var count = 0; count < world.Scenario.Failover!.Members; count++)
        {
            Join();
        }

        var nemesis = new Nemesis(world, world.Source("nemesis"));
        nemesis.Begin();
        DisturbLater();
        world.Time.Every(CheckInterval, CheckVerdicts);
        world.Time.RunUntil(world.FaultsEndAt, () => false);
        world.Links?.Faults.Finish();

        world.Trace.Line("world", "the faults end");
        nemesis.End();
        world.TakesLoad = false;
        world.DiskNews.End();
        world.SetCalm(true);
        _all.ForEach(member => member.Disturb(isPaused: false, isCutOff: false));
        Join();
        CheckRecovery();
    }

    public Guid NewId() => new(++_ids, 3, 3, new byte[8]);

    public SimulatedKeeper KeeperAt(SimulatedNode node) =>
        node.Cluster!.Keeper ??= new SimulatedKeeper(world, node, node.Cluster, NewId);

    public IReadOnlyList<FellowMember> FellowsOf(SimulatedMember self) =>
    [
        .. from other in _members
           where other != self
           let isBroken = _brokenLink == (self, other) || _brokenLink == (other, self)
           select new FellowMember(other.Id, other.Name, self.IsHeard && other.IsHeard && !isBroken),
    ];

    /// <summary>Its process is started again as a new member.</summary>
    public void Down(MemberId dead)
    {
        if (_members.RemoveAll(member => member.Id == dead) > 0)
        {
            world.Time.After(_random.UpTo(FaultPauseMax), Join);
        }
    }

    public void Receive(ReplyPacket reply) => _all[(int)(reply.Correlation.Value >> SimulatedMember.NumberBits) - 1].Receive(reply);

    private void Join()
    {
        _all.Add(new SimulatedMember(world, this, _all.Count + 1, _random));
        _members.Add(_all[^1]);
    }

    private void DisturbLater() => world.Time.After(_random.UpTo(FaultPauseMax), () =>
    {
        if (world.TakesLoad && !world.Scenario.Failover!.SparesMembers && _members.Count > 0)
        {
            Disturb(_random.Chance(70) ? _members[0] : _random.Pick(_members), _random.Next(10));
            DisturbLater();
        }
    });

    private void Disturb(SimulatedMember victim, int kind)
    {
        if (kind == 0)
        {
            victim.Crash();
        }
        else if (kind == 1)
        {
            _brokenLink = (victim, _random.Pick(_members));
        }
        else
        {
            // About half of these end before a verdict, and many just around it.
            victim.Disturb(isPaused: kind < 5, isCutOff: kind >= 5);
            var time = _random.UpTo(TimeSpan.FromMilliseconds(2.5 * world.Scenario.Failover!.Timeout));
            world.Time.After(time, () => victim.Disturb(isPaused: false, isCutOff: false));
        }
    }

    private bool CheckVerdicts()
    {
        foreach (var verdict in world.Meta.Verdicts.Latest)
        {
            if (world.Scenario.Failover!.SparesMembers)
            {
                throw new PropertyViolation(Property.Failover, $"{verdict.Address} is declared dead, though only the store's nodes failed");
            }

            if (_all.Find(member => member.Id == verdict.Member)!.HasLease)
            {
                throw new PropertyViolation(Property.Failover, $"{verdict.Address} is declared dead, and still has a lease");
            }
        }

        return true;
    }

    private void CheckRecovery()
    {
        var endedAt = world.Time.Now;
        bool IsWhole() => _members.All(member => member.HasLease && FellowsOf(member).All(fellow => fellow.IsReachable))
            && Oldest?.Singleton?.WroteAt > endedAt + FaultPauseMax;
        if (!world.Time.RunUntil(endedAt + RecoveryMax, IsWhole))
        {
            throw new PropertyViolation(Property.Liveness, "a lost member is not replaced, or the singleton does not write");
        }

        Found? log = null;
        void Read() => Oldest!.Ask(new Get(SimulatedSingleton.Log), reply =>
        {
            if ((log = reply as Found) is null)
            {
                Read();
            }
        });
        Read();
        if (!world.Time.RunUntil(world.Time.Now + RecoveryMax, () => log is not null))
        {
            throw new PropertyViolation(Property.Liveness, "the singleton's log cannot be read");
        }

        SimulatedSingleton.Check(log!.Value.Span);
    }
}

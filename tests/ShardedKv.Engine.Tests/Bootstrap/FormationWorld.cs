using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Bootstrap;

/// <summary>Nodes that look for each other in a simulated network, in steps of 50 ms. What happens follows from the seed.</summary>
internal sealed class FormationWorld
{
    private const int StepMilliseconds = 50;

    private readonly Random _chance;
    private readonly int _total;
    private readonly int _readOnly;
    private readonly Member[] _members;
    private readonly Dictionary<Ballot, HashSet<Member>> _acceptors = [];
    private readonly List<(long Due, string To, FirstNode From, DiscoveryBootstrapMessage Message)> _letters = [];
    private long _now;

    /// <param name="readOnly">So many of the nodes, from the first on, are read-only.</param>
    public FormationWorld(int seed, int total, int nodes, int readOnly = 0)
    {
        _readOnly = readOnly;
        _chance = new Random(seed);
        _total = total;
        _members = [.. Enumerable.Range(1, nodes).Select(number => new Member(
            new FirstNode(new NodeName($"n{number}"), new DirectoryId(new Guid(number, 0, 0, new byte[8])), $"host{number}:1")))];
        for (var node = 0; node < nodes; node++)
        {
            Start(node);
        }
    }

    /// <summary>Everybody sees everybody, and nothing is lost.</summary>
    public bool IsCalm { get; set; }

    /// <summary>Nodes that have begun answer after one to three seconds, and a node sees nobody in its first moments.</summary>
    public bool IsSlow { get; set; }

    public DiscoveryBootstrap this[int node] => _members[node].Formation!;

    /// <summary>The names that each node has begun with, in their order, of those that run and have begun.</summary>
    public IEnumerable<string> Decided => Found.Select(nodes => string.Join(' ', nodes.Select(node => node.Name)));

    public IEnumerable<ImmutableArray<FirstNode>> Found => _members.Where(member => member.Formation is not null && !member.Found.IsDefault).Select(member => member.Found);

    /// <summary>Lists that more than half have accepted under one ballot, whoever knows it.</summary>
    public HashSet<string> Chosen { get; } = [];

    public void Stop(int node) => _members[node].Formation = null;

    public void Start(int node)
    {
        var member = _members[node];
        (member.Found, member.Sees) = (default, []);
        member.Formation = new DiscoveryBootstrap(
            member.Self, _total, member.Kept, isMember: false, new MonotonicTime(_now))
        {
            IsReadOnly = node < _readOnly,
        };
    }

    /// <summary>From now on all run and see each other.</summary>
    public void CalmDown()
    {
        IsCalm = true;
        for (var node = 0; node < _members.Length; node++)
        {
            if (_members[node].Formation is null)
            {
                Start(node);
            }
        }
    }

    /// <summary>All stop, and start again at other addresses.</summary>
    public void MoveAll()
    {
        for (var node = 0; node < _members.Length; node++)
        {
            _members[node].Self = _members[node].Self with { Address = $"moved{node}:1" };
            Start(node);
        }
    }

    public void RunFor(int seconds) => RunUntil(() => false, seconds, isBound: false);

    public void RunUntil(Func<bool> isIt, int seconds, bool isBound = true)
    {
        for (var end = _now + (seconds * 1_000L); _now < end;)
        {
            Step();
            if (isIt())
            {
                return;
            }
        }

        Assert.False(isBound, $"not within {seconds} s: {string.Join("; ", _members.Select(member => member.Formation?.WaitingFor))}");
    }

    private void Step()
    {
        _now += StepMilliseconds;
        foreach (var message in _letters.Where(message => message.Due <= _now).ToList())
        {
            _letters.Remove(message);
            if (Array.Find(_members, member => member.Self.Address == message.To) is { Formation: { } gathering } to)
            {
                gathering.Handle(message.From, message.Message, new MonotonicTime(_now));
                CarryOut(to);
            }
        }

        for (var node = 0; node < _members.Length; node++)
        {
            var member = _members[node];
            if (!IsCalm && _chance.Next(400) == 0)
            {
                Stop(node);
            }

            if (member.Formation is null && !IsCalm && _chance.Next(40) == 0)
            {
                Start(node);
            }

            if (_now % 250 == 0 && member.Formation is { } gathering)
            {
                if (_now % (IsCalm ? 250 : 8_000) == 0)
                {
                    member.Sees = IsSlow && _chance.Next(2) == 0 ? member.Sees : [.. _members.Where(_ => IsCalm || _chance.Next(3) > 0).Select(other => other.Self.Address)];
                }

                gathering.Tick(member.Sees, new MonotonicTime(_now));
                CarryOut(member);
            }
        }
    }

    private void CarryOut(Member member)
    {
        while (member.Formation?.TryNextEffect(out var effect) == true)
        {
            if (!IsCalm && _chance.Next(300) == 0)
            {
                member.Formation = null;
                return;
            }

            switch (effect)
            {
                case DiscoveryBootstrapEffect.Keep keep:
                    member.Kept = keep.Record;
                    Look(member, keep.Record.Accepted);
                    break;
                case DiscoveryBootstrapEffect.Send send:
                    for (var copies = IsCalm ? 1 : _chance.Next(10) switch { 0 => 0, 1 => 2, _ => 1 }; copies > 0; copies--)
                    {
                        _letters.Add((_now + (IsSlow && !member.Found.IsDefault ? _chance.Next(1_000, 2_900) : IsCalm ? 1 : _chance.Next(1, 900)), send.Address, member.Self, send.Message));
                    }

                    break;
                case DiscoveryBootstrapEffect.Found found:
                    Assert.True(member.Found.IsDefault, "a node begins once");
                    member.Found = found.Nodes;
                    break;
            }
        }
    }

    private void Look(Member member, Proposal? accepted)
    {
        if (accepted is null)
        {
            return;
        }

        _acceptors.TryAdd(accepted.Ballot, []);
        _acceptors[accepted.Ballot].Add(member);
        if (_acceptors[accepted.Ballot].Count > _members.Length / 2)
        {
            Chosen.Add(string.Join(' ', accepted.Nodes.Select(node => node.Name)));
        }
    }

    private sealed class Member(FirstNode self)
    {
        public FirstNode Self { get; set; } = self;

        public DiscoveryBootstrap? Formation { get; set; }

        public DiscoveryBootstrapRecord Kept { get; set; } = DiscoveryBootstrapRecord.None;

        public ImmutableArray<string> Sees { get; set; } = [];

        public ImmutableArray<FirstNode> Found { get; set; }
    }
}

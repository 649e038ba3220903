using System.Globalization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>Moves money between accounts of several shards, and gives some of its transactions up in their midst. Whoever reads all accounts together sees the sum that there always is.</summary>
internal sealed class BankingClient(World world, int number)
{
    public static readonly Key[] Accounts =
        [.. Enumerable.Range(0, 5).Select(account => Key.FromText($"account{account}"))];

    private readonly SeededRandom _random = world.Source($"bank {number}");

    public void Begin()
    {
        if (!world.TakesLoad)
        {
            return;
        }

        var (from, to, amount) = (_random.Pick(Accounts), _random.Pick(Accounts), _random.Next(100));
        KvRequest request = _random.Next(4) switch
        {
            0 when _random.Chance(50) => new GetMany([.. Accounts]),
            0 => new Transaction([], [.. Accounts.Select(account => new Get(account))], []),
            1 => new Transaction([new Compare(from, new IfAbsent())], [new Get(from)], [new Increment(from, -amount), new Increment(to, amount)]),
            _ => new Transaction([], [new Increment(to, amount), new Increment(from, -amount - 1), new Increment(Accounts[0], 1)], [])
            {
                OutcomeOnly = amount % 2 == 0,
            },
        };
        var deadline = _random.Chance(20) ? _random.UpTo(TimeSpan.FromMilliseconds(200)) + TimeSpan.FromMilliseconds(1) : world.Scenario.Load.Deadline;
        world.Trace.Line($"b{number}", $"moves {amount} from {from} to {to}, or reads, within {deadline}");
        _random.Pick(world.Regions).Accept(new ClientCall(new Call(number, request, 0, world.Time.Now), reply => Told(request, reply)), deadline);
    }

    private void Told(KvRequest request, KvReply reply)
    {
        world.Trace.Line($"b{number}", $"is told {MessageText.Of(reply)}");
        var all = (request, reply) switch
        {
            (Transaction { Then.Length: var length }, TransactionDone read) when length == Accounts.Length => read.Replies,
            (GetMany, ManyAnswered many) when many.Replies.All(one => one is Found or NotFound) => many.Replies,
            _ => [],
        };
        if (!all.IsEmpty)
        {
            var sum = all.OfType<Found>().Sum(found => long.Parse(ReferenceStore.Text(found.Value), CultureInfo.InvariantCulture));
            if (sum != 0)
            {
                throw new PropertyViolation(Property.Transaction, $"all accounts together have {sum} instead of 0: {MessageText.Of(reply)}");
            }
        }

        world.Time.After(_random.UpTo(world.Scenario.Load.Think * 4), Begin);
    }
}

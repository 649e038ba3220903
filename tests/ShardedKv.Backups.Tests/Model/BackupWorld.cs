using ShardedKv.Backups.Points;
using ShardedKv.Backups.Scheduling;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>A cluster of three nodes with the real scheduler, its target, and the time.</summary>
internal sealed class BackupWorld
{
    public static readonly BackupPolicy Policy = new(
        Interval: TimeSpan.FromHours(8), KeepFor: TimeSpan.FromDays(2), FullEvery: TimeSpan.FromDays(40),
        RereadEvery: TimeSpan.FromDays(1), BytesPerSecond: 1L << 40);

    /// <summary>The longest time for which no node looks at its schedule.</summary>
    public static readonly TimeSpan StepMax = TimeSpan.FromHours(2);

    private readonly BackupKey? _key;
    private string? _violation;

    /// <summary>Sleeping activities block threads of the pool, which would otherwise grow only slowly.</summary>
    static BackupWorld() => ThreadPool.SetMinThreads(32, 32);

    /// <param name="seed">Even seeds use a target like S3, and every third encrypts.</param>
    public BackupWorld(int seed)
    {
        Random = new Random(seed);
        _key = seed % 3 == 0 ? new BackupKey(new byte[32]) : null;
        Activities = new Interleaving(Random);
        Storage = new ModelStorage(Activities, Random, seed % 2 == 0 ? "s3://model" : "model");
        Cluster = new ModelCluster(Random);
        Ledger = new Ledger(this);
        Nodes = [new(this, new()), new(this, new()), new(this, new())];
        Nodes[0].LeadsUntil = TimeSpan.MaxValue;
    }

    public Random Random { get; }

    /// <summary>The setting with which nodes start from now on.</summary>
    public TimeSpan KeepFor { get; set; } = Policy.KeepFor;

    public Interleaving Activities { get; }

    public ModelStorage Storage { get; }

    public ModelCluster Cluster { get; }

    public Ledger Ledger { get; }

    public ModelNode[] Nodes { get; }

    public ModelNode Leader => Nodes.Single(node => node.LeadsUntil == TimeSpan.MaxValue);

    public List<Machine.Renewal> Renewals { get; } = [];

    /// <summary>Whether cuts and the messages between nodes get lost.</summary>
    public bool IsStormy { get; set; }

    /// <summary>How often each kind of thing has happened.</summary>
    public SortedDictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);

    /// <summary>The last things that have happened.</summary>
    public Queue<string> Story { get; } = [];

    public BackupRepository RepositoryOf(Machine? machine) => new(Storage.TargetOf(machine), _key);

    public void Restart(int place)
    {
        var old = Nodes[place];
        old.Crash();
        Nodes[place] = new ModelNode(this, old.Machine.Wall);
        if (old.LeadsUntil == TimeSpan.MaxValue)
        {
            Nodes[Random.Next(Nodes.Length)].LeadsUntil = TimeSpan.MaxValue;
        }
    }

    public void RestartAll()
    {
        for (var place = 0; place < Nodes.Length; place++)
        {
            Restart(place);
        }
    }

    /// <summary>Does what <c>skv backups shorten</c> does.</summary>
    public void Shorten(TimeSpan keepFor) => Activities.Start(() =>
    {
        var target = Storage.TargetOf(new Machine(Activities, Renewals));
        Ledger.Confirm(keepFor);
        return Task.FromResult(Record.Exception(() => new Retention(target, Cluster.Id, default).Shorten(keepFor)));
    });

    public void Note(string what)
    {
        Counts[what] = Counts.GetValueOrDefault(what) + 1;
        Story.Enqueue($"{Activities.Now} {what}");
        _ = Story.Count > 40 && Story.TryDequeue(out _);
    }

    /// <summary>It does not throw, because the product would take that for a failure of the target.</summary>
    public void Check(bool holds, string otherwise) => _violation ??= holds ? null : otherwise;

    public Task Visit(Machine machine, Func<Visitor, Task> visit) =>
        Activities.Start(() => new Visitor(this, machine).VisitAsync(visit));

    public void Run(TimeSpan time, Action? eachStep = null, Func<bool>? until = null)
    {
        for (var end = Activities.Now + time; Activities.Now < end && until?.Invoke() != true;)
        {
            eachStep?.Invoke();
            Array.ForEach(Nodes, node => node.Look());
            foreach (var (from, to) in Nodes.SelectMany(from => Nodes.Where(to => to != from).Select(to => (from, to))))
            {
                if (!IsStormy || Random.Next(3) > 0)
                {
                    from.ShareWith(to);
                }
            }

            Pass();
            Renewals.FindAll(renewal => renewal.DueAt <= Activities.Now).ForEach(renewal => renewal.Run());
            Activities.ResumeOne();
            AssertSound();
        }
    }

    public void AssertSound() => Assert.True(_violation is null, _violation);

    private void Pass()
    {
        var now = Activities.Now;
        var next = Renewals.Select(renewal => renewal.DueAt)
            .Concat(Nodes.Where(node => node.Leads).Select(node => node.LeadsUntil))
            .Append(Activities.NextWaking).Append(now + (StepMax * Random.NextDouble())).Min();
        var step = next > now ? next - now : TimeSpan.Zero;
        Activities.Now += step;
        Array.ForEach(Nodes, node => node.Scheduler.Pass(step));
    }
}

using ShardedKv.Backups.Points;
using ShardedKv.Backups.Targets;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>The files of a target, and what is wrong with it.</summary>
internal sealed class ModelStorage(Interleaving activities, Random random, string address)
{
    /// <summary>What a directory calls a file that is being written.</summary>
    private const string Unfinished = ".tmp";

    private readonly Dictionary<string, StoredFile> _files = [];
    private long _calls;

    public event Action<string>? Written;

    public event Action<string, Machine>? Deleted;

    /// <summary>How often a call lets other activities run first.</summary>
    public double SwitchChance { get; set; }

    /// <summary>How often a call fails. Half of the failed writes and deletions have happened nevertheless.</summary>
    public double FailureChance { get; set; }

    public long? Capacity { get; set; }

    public long Calls => _calls;

    public long Bytes => _files.Values.Sum(file => (long)file.Bytes.Length);

    public List<string> Names => [.. _files.OrderBy(file => file.Value.Place).Select(file => file.Key)];

    /// <summary>The files that the model has changed or removed.</summary>
    public HashSet<string> Damaged { get; } = [];

    /// <summary>Those of them that a node has tried to read since.</summary>
    public HashSet<string> DamageRead { get; } = [];

    /// <summary>Files that fail like a bad sector.</summary>
    public HashSet<string> Unreadable { get; } = [];

    /// <param name="machine">Null for the checks, whose calls never wait or fail.</param>
    public IBackupTarget TargetOf(Machine? machine) => new Target(this, machine, address);

    public long SizeOf(string name) => _files.GetValueOrDefault(name)?.Bytes.Length ?? 0;

    public bool Has(string name) => _files.ContainsKey(name);

    public void Damage(string name, Harm harm)
    {
        if (_files.TryGetValue(name, out var file) && Damaged.Add(name))
        {
            var at = random.Next(file.Bytes.Length);
            file.Bytes[at] ^= 0x10;
            _files[name] = harm == Harm.Truncated ? file with { Bytes = file.Bytes[..at] } : file;
            _ = harm == Harm.Missing && _files.Remove(name);
        }
    }

    /// <param name="sleepMax">In seconds.</param>
    /// <returns>Whether the call is to fail after it has had its effect.</returns>
    private bool Call(Machine? machine, bool writes, int sleepMax, CancellationToken cancellation)
    {
        if (machine is null)
        {
            return false;
        }

        // A call that is under way is not stopped by its cancellation.
        cancellation.ThrowIfCancellationRequested();
        Interlocked.Increment(ref _calls);
        if (!machine.HasCrashed && SwitchChance > 0 && random.NextDouble() < SwitchChance)
        {
            activities.Sleep(TimeSpan.FromSeconds(sleepMax * Math.Pow(random.NextDouble(), 6)));
        }

        var luck = FailureChance > 0 ? random.NextDouble() : 1;
        return machine.HasCrashed || (writes && !machine.MayWrite) || luck < FailureChance / 2
            || (!writes && luck < FailureChance)
            ? throw new BackupTargetException("the target has refused")
            : luck < FailureChance;
    }

    private IEnumerable<TargetFile> List(Machine? machine, string folder, CancellationToken cancellation)
    {
        // Each listing has its own order, and each page shows the files as they are then.
        var (pages, shift) = machine is null || SwitchChance == 0 ? (1, 0) : (random.Next(1, 4), random.NextDouble());
        for (var page = 0; page < pages; page++)
        {
            Call(machine, writes: false, sleepMax: 10, cancellation);
            var files = _files.Where(file => file.Key.StartsWith(folder, StringComparison.Ordinal))
                .Select(file => (file.Key, file.Value.Bytes.Length, Place: (file.Value.Place + shift) % 1))
                .Where(file => (int)(file.Place * pages) == page).OrderBy(file => file.Place).ToList();
            foreach (var file in files)
            {
                yield return new TargetFile(file.Key, file.Length);
            }
        }
    }

    private bool Read(Machine? machine, string name, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        Call(machine, writes: false, SleepMaxOf(name), cancellation);
        _ = machine is { IsNode: true } && Damaged.Contains(name) && DamageRead.Add(name);
        if (Unreadable.Contains(name))
        {
            throw new BackupTargetException($"{name} has a bad sector");
        }

        return _files.TryGetValue(name, out var file) && offset + buffer.Length <= file.Bytes.Length
            && file.Bytes.AsMemory((int)offset, buffer.Length).TryCopyTo(buffer);
    }

    private void Commit(Machine machine, string name, byte[] bytes, CancellationToken cancellation)
    {
        var wasAlive = !machine.HasCrashed;
        try
        {
            var isAnswerLost = Call(machine, writes: true, SleepMaxOf(name), cancellation);
            _files[name] = Capacity is not null && Bytes + bytes.Length > Capacity
                ? throw new BackupTargetException("the target is full")
                : new StoredFile(bytes, random.NextDouble());
            Written?.Invoke(name);
            ThrowIf(isAnswerLost);
        }
        catch (BackupTargetException)
        {
            machine.HasMissedHold |= name.Contains("/hold.", StringComparison.Ordinal);
            if (wasAlive && machine is { HasCrashed: true, MayWrite: true } && !BackupTargets.IsUrl(address))
            {
                _files[name + Unfinished] = new StoredFile(bytes, random.NextDouble());
            }

            throw;
        }
    }

    private void Delete(Machine machine, IEnumerable<string> names, CancellationToken cancellation)
    {
        foreach (var name in names)
        {
            var isAnswerLost = Call(machine, writes: true, sleepMax: 60, cancellation);
            if (_files.Remove(name))
            {
                Deleted?.Invoke(name, machine);
            }

            ThrowIf(isAnswerLost);
        }
    }

    /// <summary>A layer can take much longer than a hold lasts without its renewals.</summary>
    private int SleepMaxOf(string name) =>
        SwitchChance > 0 && name.StartsWith(PointName.AllLayers, StringComparison.Ordinal) && random.Next(8) == 0
            ? 3 * 3600
            : 60;

    private static void ThrowIf(bool isAnswerLost)
    {
        if (isAnswerLost)
        {
            throw new BackupTargetException("the target has not answered");
        }
    }

    /// <param name="Place">From 0 to 1. It orders the files, because the names of holds differ between runs.</param>
    private sealed record StoredFile(byte[] Bytes, double Place);

    private sealed class Target(ModelStorage storage, Machine? machine, string address) : IBackupTarget
    {
        public string Address => address;

        public IEnumerable<TargetFile> List(string folder, CancellationToken cancellation) =>
            storage.List(machine, folder, cancellation);

        public bool Read(string name, long offset, Memory<byte> buffer, CancellationToken cancellation) =>
            storage.Read(machine, name, offset, buffer, cancellation);

        public IBackupUpload Create(string name, CancellationToken cancellation) =>
            new Upload(bytes => storage.Commit(machine!, name, bytes, cancellation));

        public void Delete(IEnumerable<string> names, CancellationToken cancellation) =>
            storage.Delete(machine!, names, cancellation);

        public void Dispose()
        {
        }
    }

    private sealed class Upload(Action<byte[]> commit) : IBackupUpload
    {
        private readonly List<byte> _bytes = [];

        public void Write(ReadOnlySpan<byte> bytes) => _bytes.AddRange(bytes);

        public void Commit() => commit([.. _bytes]);

        public void Dispose() => _bytes.Clear();
    }
}

internal enum Harm
{
    Changed,
    Truncated,
    Missing,
}

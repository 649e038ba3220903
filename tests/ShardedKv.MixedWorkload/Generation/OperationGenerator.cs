using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Generation;

/// <summary>Draws operations on one key. They are sent alone, in batches and in transactions.</summary>
internal sealed class OperationGenerator(
    WorkloadOptions options, RoundPlan plan, Observations seen, Random random, int client)
{
    /// <summary>Outlasts every round.</summary>
    private static readonly TimeSpan LongExpiry = TimeSpan.FromDays(2);

    private int _values;

    public KvRequest Next(Key key) => random.Next(20) switch
    {
        < 3 => new Get(key),
        < 6 => NextPut(key),
        < 7 => new Overwrite(key, NextValue()),
        < 10 => new CompareAndSet(key, NextCondition(key), NextValue()) { ExpiresAfter = NextExpiry() },
        < 11 => new Delete(key),
        < 12 => new CompareAndDelete(key, NextCondition(key)),
        < 14 => new Append(key, NextValue()),
        < 16 => new Increment(key, random.Percent(3) ? long.MaxValue : random.Next(-9, 10)),
        < 17 => new GetAndDelete(key),
        < 18 => new PutHash(key, NextValue()),
        _ => new Expire(key, NextExpiry()),
    };

    public Put NextPut(Key key) => new(key, NextValue()) { ExpiresAfter = NextExpiry() };

    public Condition NextCondition(Key key) => random.Next(6) switch
    {
        0 => new IfAbsent(),
        1 => new IfRevision(seen.RevisionOf(key)),
        2 => new IfValue(Values.Bytes(seen.ValueOf(key))),
        _ => new IfPresent(),
    };

    public byte[] NextLargeValue()
    {
        var value = new byte[options.LargeBytes];
        var pattern = Values.Bytes($"{options.Prefix}{client}.{++_values} ");
        for (var at = 0; at < value.Length; at += pattern.Length)
        {
            pattern.AsSpan(0, Math.Min(pattern.Length, value.Length - at)).CopyTo(value.AsSpan(at));
        }

        return value;
    }

    private byte[] NextValue() => random.Percent(2)
        ? []
        : Values.Bytes($"{(random.Percent(plan.TextPercent) ? "t" : "")}{client}{++_values:D3}");

    private TimeSpan? NextExpiry()
    {
        if (!random.Percent(plan.ExpiringPercent))
        {
            return null;
        }

        return options.ExpiryMax is { } max && random.Percent(90) ? random.UpTo(max / random.Pick([1, 4])) : LongExpiry;
    }
}

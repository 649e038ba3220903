using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Scheduling;

/// <summary>What one leader concludes from the signs of life that it reads. Times are of its monotonic clock.</summary>
/// <remarks>A sign that it did not write may be that of the leader before it, so at first that only makes it wait. This
/// holds after an orderly stop too, because a cluster is often stopped so that its disks can be copied.</remarks>
internal sealed record SignWatch(long Self)
{
    private const double QuietPeriods = 2.5;

    /// <summary>A deposed leader writes for a few seconds at most, or once more after a pause of its process.</summary>
    private const int ProofSigns = 3;

    private static readonly TimeSpan ProofTime = TimeSpan.FromSeconds(15);

    /// <summary>The last sign of another writer.</summary>
    public LifeSign? Other { get; private init; }

    /// <summary>Another cluster runs under the same id.</summary>
    public bool ProvesCopy { get; private init; }

    private int Signs { get; init; }

    private TimeSpan FirstAt { get; init; }

    private TimeSpan QuietAt { get; init; }

    public bool IsAlone(TimeSpan now) => Other is null || now >= QuietAt;

    /// <summary>The period to put into a sign. The next leader must finish this one's wait for a slower writer, whose
    /// own sign is overwritten by then.</summary>
    public TimeSpan PeriodToWrite(TimeSpan own, TimeSpan now) => new[] { own, (QuietAt - now) / QuietPeriods }.Max();

    public SignWatch Saw(LifeSign? sign, TimeSpan now)
    {
        if (sign is null || sign.Writer == Self || sign == Other)
        {
            return this;
        }

        var (signs, firstAt) = Signs > 0 && sign.Writer == Other?.Writer ? (Signs + 1, FirstAt) : (1, now);
        var quietAt = now + (QuietPeriods * (sign.Period < LifeSign.PeriodMax ? sign.Period : LifeSign.PeriodMax));
        return this with
        {
            Other = sign,
            Signs = signs,
            FirstAt = firstAt,
            QuietAt = quietAt > QuietAt ? quietAt : QuietAt,
            ProvesCopy = signs >= ProofSigns && now - firstAt >= ProofTime,
        };
    }

    /// <summary>The copy is known. Only new signs may report it again after an operator has resolved that.</summary>
    public SignWatch Reported() => this with { Signs = 0, ProvesCopy = false };
}

using System.Globalization;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Failover;

/// <summary>Records the meta group's decision that a member is dead. The decision is final.</summary>
/// <param name="Number">The verdict's sequence number in the cluster, starting at 1.</param>
/// <param name="AtMilliseconds">The time since 1970, by the clock of the meta group's leader. It is only
/// informative.</param>
/// <param name="WasCutOff">Whether the keeper refused the member's renewals, because it and other members could not
/// reach each other.</param>
/// <param name="SilenceMilliseconds">The member had not renewed its lease for at least this long.</param>
internal sealed record Verdict(
    long Number, MemberId Member, string Address, long AtMilliseconds, bool WasCutOff, long SilenceMilliseconds)
{
    public DateTimeOffset At => DateTimeOffset.FromUnixTimeMilliseconds(AtMilliseconds);

    public string Reason => WasCutOff
        ? "it reached the store, but not all other members"
        : string.Create(
            CultureInfo.InvariantCulture, $"it did not renew its lease for {SilenceMilliseconds / 1000.0:0.0} s");

    public static Verdict Of(VerdictMessage message) => new(
        message.Number, MemberId.Read(message.Member), message.Address, message.AtMs, message.WasCutOff,
        message.SilenceMs);

    public VerdictMessage ToMessage() => new()
    {
        Number = Number,
        Member = Member.Write(),
        Address = Address,
        AtMs = AtMilliseconds,
        WasCutOff = WasCutOff,
        SilenceMs = SilenceMilliseconds,
    };

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Address} was declared dead at {At:yyyy-MM-dd HH:mm:ss} UTC, because {Reason}");
}

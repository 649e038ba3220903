using System.Globalization;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Failover;

/// <summary>The meta group has declared a member dead. That is final.</summary>
/// <param name="Number">Counts the cluster's verdicts, from 1.</param>
/// <param name="AtMilliseconds">Since 1970, by the clock of the meta group's leader. Nothing is decided by it.</param>
/// <param name="WasCutOff">It was refused its lease, because it and other members could not reach each other.</param>
/// <param name="SilenceMilliseconds">For at least this long it had no renewal.</param>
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

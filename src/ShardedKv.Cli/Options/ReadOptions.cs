using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Options;

/// <summary>How new a read must be.</summary>
internal sealed class ReadOptions
{
    private const string Tiers = "linearizable, lease, session, bounded or eventual";

    private readonly Option<string?> _read = new("--read")
    {
        Description = "How recent the value must be. linearizable (the default): the latest value. lease: the latest "
            + "value, read faster if the cluster has leases enabled. session: at least as recent as --token. "
            + "bounded: at most --max-staleness old. eventual: whatever the nearest replica has.",
        HelpName = "tier",
    };

    private readonly Option<string?> _staleness = new("--max-staleness")
    {
        Description = "With --read bounded, the maximum age of the value, such as 500ms or 5s.",
        HelpName = "duration",
    };

    public void AddTo(Command command)
    {
        _read.CompletionSources.Add("linearizable", "lease", "session", "bounded", "eventual");
        command.Options.Add(_read);
        command.Options.Add(_staleness);
    }

    /// <exception cref="UsageException">There is no such tier, or the two do not fit together.</exception>
    public ReadTier Tier(ParseResult arguments) => (arguments.GetValue(_read), arguments.GetValue(_staleness)) switch
    {
        ("bounded", { } text) => ReadTier.Bounded(DurationOption.Read("--max-staleness", text, ExitCode.Refused)),
        ("bounded", null) => throw Refused("--read bounded needs --max-staleness, such as --max-staleness 5s."),
        (_, not null) => throw Refused("--max-staleness requires --read bounded."),
        (null or "linearizable", _) => ReadTier.Linearizable,
        ("lease", _) => ReadTier.Lease,

        // Its token goes with every request.
        ("session", _) => ReadTier.Session(SessionToken.Empty),
        ("eventual", _) => ReadTier.Eventual,
        ({ } text, _) => throw Refused($"--read takes {Tiers}, not '{text}'."),
    };

    // Scripts know these as the node's refusal.
    private static UsageException Refused(string message) => new(message, ExitCode.Refused);
}

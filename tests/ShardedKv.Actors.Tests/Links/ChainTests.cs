using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Actors.Certificates;
using ShardedKv.Testing.Certificates;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>Chains with intermediate authorities, and their expiry.</summary>
public sealed class ChainTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly TestLog _log = new();
    private readonly Clock _clock = new();
    private readonly Issuer _root = new("root");
    private readonly Issuer _team;

    public ChainTests() => _team = new Issuer("team", _root);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void An_intermediate_as_the_authority_admits_what_it_issued_and_nothing_else_of_its_root()
    {
        var (below, sibling) = (new Issuer("below", _team), new Issuer("sibling", _root));

        Assert.Null(Refusal(_team.Issue("n2")));
        Assert.Null(Refusal(_team.Issue("n2"), _team, _root));
        Assert.Null(Refusal(below.Issue("n2"), below));
        Assert.Contains("is not in", Refusal(sibling.Issue("n2"), sibling, _team, _root), StringComparison.Ordinal);
        Assert.Contains("is not in", Refusal(_root.Issue("n2"), _team, _root), StringComparison.Ordinal);
    }

    [Fact]
    public void Below_an_intermediate_authority_signatures_dates_and_constraints_still_count()
    {
        var (namesake, leaf) = (new Issuer("team", _root), new Issuer("leaf", _team, mayIssue: false));
        var expired = new Issuer("old", _team, days: -1);

        Assert.NotNull(Refusal(namesake.Issue("n2")));
        Assert.NotNull(Refusal(namesake.Issue("n2"), namesake, _root));
        Assert.NotNull(Refusal(leaf.Issue("n2"), leaf));
        Assert.Contains("CN=n2 is only valid", Refusal(_team.Issue("n2", days: -1)), StringComparison.Ordinal);
        Assert.Contains("CN=old is only valid", Refusal(expired.Issue("n2"), expired), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_warns_of_a_chain_that_its_own_authorities_would_refuse()
    {
        var expired = new Issuer("old", _root, days: -1);

        Assert.Contains("at the issuer CN=team", Refused(_team, _root, withChain: false), StringComparison.Ordinal);
        Assert.Contains("ends at the issuer CN=root", Refused(_team, new Issuer("other")), StringComparison.Ordinal);
        Assert.Contains("CN=old is only valid", Refused(expired, _root), StringComparison.Ordinal);
        Assert.Contains("CN=old is only valid", Refused(expired, expired), StringComparison.Ordinal);
    }

    [Fact]
    public void A_renewal_that_does_not_lead_to_the_authority_leaves_the_old_certificate_in_use()
    {
        var files = Load(_team, _root);
        var before = files.Current;

        _team.Install(_folder.Path, "n1", _root.Pem, withChain: false);
        files.Refresh();

        Assert.Same(before, files.Current);
        Assert.Contains("at the issuer CN=team", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void The_first_expiry_in_the_chain_is_logged_once_a_day_until_it_is_renewed()
    {
        var files = Load(new Issuer("short", _root, days: 40), _root);
        Assert.Null(files.Warning);

        foreach (var days in new[] { 9, 20, 20.5, 21, 41 })
        {
            _clock.Ahead = TimeSpan.FromDays(days);
            files.Refresh();
        }

        Assert.Collection(
            _log.Lines,
            line => Assert.Contains("authority CN=short expires in 20 days", line, StringComparison.Ordinal),
            line => Assert.Contains("expires in 19 days", line, StringComparison.Ordinal),
            line => Assert.Contains("expired at", line, StringComparison.Ordinal));

        _team.Install(_folder.Path, "n1", _root.Pem);
        files.Refresh();
        Assert.Null(files.Warning);
    }

    private string? Refused(Issuer issuer, Issuer authority, bool withChain = true) =>
        Load(issuer, authority, withChain).Warning;

    private CertificateFiles Load(Issuer issuer, Issuer authority, bool withChain = true)
    {
        issuer.Install(_folder.Path, "n1", authority.Pem, withChain: withChain);
        var settings = new TlsSettings(_folder.Sub("n1.pem"), "", "", _folder.Sub("n1-authority.pem"), false);
        return new CertificateFiles(settings, _log, _clock);
    }

    /// <summary>What a node whose authority is the team says to a peer.</summary>
    private string? Refusal(X509Certificate2 peer, params Issuer[] sent)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.ExtraStore.ImportFromPem(string.Concat(sent.Select(issuer => issuer.Pem)));
        var trust = Load(_team, _team, withChain: false).Current.Authorities;
        return PeerCertificate.Refusal(peer, chain, SslPolicyErrors.None, checksHostNames: false, trust);
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Ahead { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;
    }
}

using System.Diagnostics.Metrics;
using ShardedKv.Actors;
using ShardedKv.Actors.Metrics;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security.Audit;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security;

/// <summary>The access control of a stand-alone node, whose users and roles are those of the meta group.</summary>
internal sealed class ClusterAccessControl : AccessControl
{
    private readonly FirstIdentities _first;
    private long _anonymous;

    public ClusterAccessControl(
        ShardedKvExtension node, IKvStore store, SecuritySettings settings, AuditLog audit, Action<string> warn)
        : base(store, audit)
    {
        Settings = settings;
        Identities = new ClusterIdentities(node.Access, settings, node.Settings.Region.Deadline);
        Authenticator = new Authenticator(Identities, node.Settings.DataDirectory, warn);
        _first = new FirstIdentities(node);
        var tag = NodeMeter.TagOf(node.Meter);
        node.Meter.CreateObservableCounter(
            "shardedkv.http.anonymous", () => new Measurement<long>(Volatile.Read(ref _anonymous), tag),
            "{request}", "HTTP requests without valid credentials, which are refused once a login is required");
        node.Meter.CreateObservableCounter(
            "shardedkv.http.denied", () => new Measurement<long>(audit.Refused, tag),
            "{request}", "HTTP requests that were refused for their credentials, their roles or a rate limit");
    }

    public SecuritySettings Settings { get; }

    public ClusterIdentities Identities { get; }

    public Authenticator Authenticator { get; }

    /// <summary>Limits the changes that any user can make, because each one is a write to the meta group.</summary>
    public RateLimits OwnChanges { get; } = new();

    public override Caller Refresh(Caller caller) =>
        Identities.Current.Refresh(caller, TimeProvider.System.GetUtcNow());

    /// <summary>Checks a caller again by the newest state, because this node's copy can be behind, and because the
    /// request's body may have taken long to arrive.</summary>
    /// <exception cref="RefusalException">The caller may not administer.</exception>
    public Caller Administrator(Caller caller, AccessState newest)
    {
        var directory = new AccessDirectory(0, newest, Settings.RequiresLogin);
        caller = directory.Refresh(caller, TimeProvider.System.GetUtcNow());
        return caller.Rights.Permissions.HasFlag(Permissions.Administer)
            ? caller
            : throw new RefusalException(ReplyProblems.Of(Refusals.Lacks(caller, Permissions.Administer)));
    }

    public override void Dispose()
    {
        Authenticator.Dispose();
        OwnChanges.Dispose();
        base.Dispose();
    }

    protected override async ValueTask<Caller> IdentifyAsync(Exchange exchange, RequestTarget target)
    {
        var rule = target.Route.Rule;
        if (rule is RouteRule.Public or RouteRule.Health && target.Resource != Resource.Auth)
        {
            return Identities.Current.Anonymous;
        }

        if (!_first.AreKnown)
        {
            await _first.WaitAsync(target, Settings.RequiresLogin).ConfigureAwait(false);
        }

        var caller = await Authenticator.IdentifyAsync(exchange).ConfigureAwait(false);
        if (caller.Credential is null && rule != RouteRule.Public)
        {
            Interlocked.Increment(ref _anonymous);
        }

        if (target.Resource == Resource.Export)
        {
            PrepareRelay(exchange, caller);
        }

        return caller;
    }

    /// <summary>The node that has the shard checks the caller again, by the <c>Authorization</c> header that this node
    /// passes on. A certificate or a cookie would not reach it.</summary>
    private void PrepareRelay(Exchange exchange, Caller caller)
    {
        if (exchange.RequestHeaders.Authorization.Count == 0
            && caller is { Credential: { } credential, Directory: { } directory })
        {
            var expires = TimeProvider.System.GetUtcNow() + Settings.SessionLifetime;
            var token = LoginCookie.Read(exchange)
                ?? LoginTokens.Issue(directory.State, directory.FindUser(credential.User)!, expires);
            exchange.RequestHeaders.Authorization = $"Bearer {token}";
        }
    }
}

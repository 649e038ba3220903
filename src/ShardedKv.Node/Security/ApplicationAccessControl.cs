using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security.Audit;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security;

/// <summary>The access control of an application, which has its own authentication and policies.</summary>
internal sealed class ApplicationAccessControl(IKvStore store, ShardedKvPolicies policies, AuditLog audit)
    : AccessControl(store, audit)
{
    private static readonly Caller Nobody = new(Rights.None);
    private static readonly Role AllReader = RoleOf("read", KeyRights.Read, null, null);
    private static readonly Role AllWriter = RoleOf("write", KeyRights.Write | KeyRights.Lock, null, null);
    private static readonly Role Operator = new("operate", Permissions.All & ~Permissions.Administer, []);
    private static readonly Role Probe = new("health", Permissions.Monitor, []);

    private readonly Role _reader = RoleOf("read", KeyRights.Read, policies.ReadPrefixes, policies.ReadData);
    private readonly Role _writer =
        RoleOf("write", KeyRights.Write | KeyRights.Lock, policies.WritePrefixes, policies.WriteData);

    /// <exception cref="InvalidOperationException">The application has no such policy.</exception>
    public static async Task<AuthorizationPolicy> PolicyAsync(IServiceProvider services, string name) =>
        services.GetService<IAuthorizationPolicyProvider>() is { } provider
        && await provider.GetPolicyAsync(name).ConfigureAwait(false) is { } policy
            ? policy
            : throw new InvalidOperationException(
                $"MapShardedKv needs the authorization policy '{name}'. Add it with AddAuthorizationBuilder().");

    /// <summary>The application tells nobody when it revokes a login, so only the expiry is known here.</summary>
    public override Caller Refresh(Caller caller) =>
        caller.Credential?.Expires <= TimeProvider.System.GetUtcNow() ? Nobody : caller;

    protected override async ValueTask<Caller> IdentifyAsync(Exchange exchange, RequestTarget target)
    {
        var (roles, user) = (new List<Role>(), Nobody);
        var asked = PoliciesOf(target.Route).Where(one => one.Policy is not null).ToArray();
        foreach (var (policy, role) in asked)
        {
            var (isMet, login) = await EvaluateAsync(exchange.Mount!.Context!, policy!).ConfigureAwait(false);
            user = user.Credential is null && login.Principal?.Identity?.IsAuthenticated == true ? Of(login) : user;
            if (isMet)
            {
                roles.Add(role);
            }
        }

        if (roles.Contains(Operator))
        {
            roles = roles.ConvertAll(WithoutPrefixes);
        }

        exchange.Caller = user with { Rights = Rights.Of([.. roles]), Roles = [.. roles] };
        return roles.Count > 0 || asked.Length == 0
            ? exchange.Caller
            : throw new RefusalException(user.Credential is null
                ? ReplyProblems.Of(Refusals.NotLoggedIn)
                : new Problem(ProblemTypes.Forbidden, "The application's policies do not allow this request."));
    }

    /// <summary>A person who opens the console is sent to the application's sign-in page.</summary>
    protected override async Task RefuseAsync(Exchange exchange, HttpRoute route, Problem problem)
    {
        var context = exchange.Mount!.Context!;
        var signsIn = route.Resource == Resource.Console && problem.Status == StatusCodes.Status401Unauthorized
            && context.RequestServices.GetService<IAuthenticationSchemeProvider>() is { } schemes
            && await schemes.GetDefaultChallengeSchemeAsync().ConfigureAwait(false) is not null;
        await (signsIn ? context.ChallengeAsync() : base.RefuseAsync(exchange, route, problem)).ConfigureAwait(false);
    }

    /// <summary>A role that is limited neither to prefixes nor to data has all keys.</summary>
    private static Role RoleOf(string name, KeyRights rights, IReadOnlyList<string>? prefixes, ShardedKvData? data) =>
        new(
        name,
        Permissions.None,
        [
            .. (prefixes ?? (data is null ? [""] : [])).Select(one => new Grant(Encoding.UTF8.GetBytes(one), rights)),
            .. (data?.Parts ?? []).Select(part => part.GrantOf(rights)),
        ]);

    private static async Task<(bool IsMet, AuthenticateResult Login)> EvaluateAsync(HttpContext context, string name)
    {
        var evaluator = context.RequestServices.GetRequiredService<IPolicyEvaluator>();
        var policy = await PolicyAsync(context.RequestServices, name).ConfigureAwait(false);
        var results = context.Features.Get<IAuthenticateResultFeature>();
        var (user, result) = (context.User, results?.AuthenticateResult);
        var login = await evaluator.AuthenticateAsync(policy, context).ConfigureAwait(false);
        var verdict = await evaluator.AuthorizeAsync(policy, login, context, context).ConfigureAwait(false);

        // A policy with schemes of its own has replaced the request's user, and the next policy needs the original.
        if (!ReferenceEquals(context.User, user))
        {
            context.User = user;
            if (result is not null)
            {
                results!.AuthenticateResult = result;
            }
        }

        return (verdict.Succeeded, login);
    }

    private static Caller Of(AuthenticateResult login)
    {
        var principal = login.Principal!;
        var id = principal.FindFirst(ClaimTypes.NameIdentifier) ?? principal.FindFirst("sub");
        var name = principal.Identity!.Name ?? id?.Value ?? "(unnamed)";

        // A JWT handler accepts a token for some minutes after its expiry, and that decision is the application's.
        var earliest = TimeProvider.System.GetUtcNow() + TimeSpan.FromSeconds(5);
        var expires = login.Properties?.ExpiresUtc ?? DateTimeOffset.MaxValue;
        expires = expires > earliest ? expires : earliest;
        return Nobody with
        {
            Credential = new Credential(LoginMethod.Application, QuotedText.Excerpt(name), expires),
            Scope = UserScope.Of($"application {id?.Issuer} {id?.Value ?? name}"),
        };
    }

    /// <summary>A backup or a restore covers all keys, so prefixes would keep nothing from an operator.</summary>
    private Role WithoutPrefixes(Role role) =>
        role == _reader ? AllReader : role == _writer ? AllWriter : role;

    /// <summary>A caller must meet at least one of these. A policy that is null is left out.</summary>
    private (string? Policy, Role Role)[] PoliciesOf(HttpRoute route) => route switch
    {
        { Rule: RouteRule.Health } => [(policies.Health, Probe)],
        { Resource: Resource.Metrics } => [(policies.Health, Probe), (policies.Operate, Operator)],
        { Rule: RouteRule.Keys }
            when policies is { ReadPrefixes: null, WritePrefixes: null, ReadData: null, WriteData: null } =>
            [(policies.Read, _reader), (policies.Write, _writer)],
        _ => [(policies.Read, _reader), (policies.Write, _writer), (policies.Operate, Operator)],
    };
}

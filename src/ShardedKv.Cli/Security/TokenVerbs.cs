using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Security;

/// <summary><c>skv token</c> and its verbs.</summary>
internal static class TokenVerbs
{
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(3650);

    public static Command Create() => new("token", "Create, list and revoke API tokens.") { New(), List(), Revoke() };

    private static Command New()
    {
        var user = new Option<string>("--user")
        {
            Description = "The user whose rights the token has.",
            HelpName = "name",
            Required = true,
        };
        var lifetime = new Option<string?>("--expires-after", "--ttl")
        {
            Description = "The token's lifetime, such as 12h or 30d. The default is 90 days.",
            HelpName = "duration",
        };
        var purpose = new Option<string?>("--description") { Description = "What it is for.", HelpName = "text" };
        var command = new Command("create", "Create an API token and print it. It cannot be shown again.")
        {
            user, lifetime, purpose,
        };
        return AccessCall.Define(command, async call =>
        {
            var token = await call.Client.CreateTokenAsync(new ApiTokenRequestDocument
            {
                User = call.Value(user)!,
                Description = call.Value(purpose),
                ExpiresAfterMs = call.Value(lifetime) is { } text ? MillisecondsOf(text) : null,
            }).ConfigureAwait(false);
            await ErrorOutput.LineAsync($"Created the token {token.Id}. It expires {AccessText.Time(token.Expires)}.")
                .ConfigureAwait(false);
            await call.PrintAsync(token, token.Token ?? "").ConfigureAwait(false);
        });
    }

    private static long MillisecondsOf(string text) =>
        ContractJson.MillisecondsOf(DurationOption.Read(text, LifetimeMax)) ?? throw new UsageException(
            $"--expires-after takes a duration of at most {LifetimeMax.Days}d, such as 12h or 30d, not '{text}'.");

    private static Command List() => AccessCall.Define(
        new Command("list", "List the API tokens, without their secrets."),
        async call =>
        {
            var access = await call.Client.ListAsync().ConfigureAwait(false);
            await call.PrintAsync(access.Tokens, AccessText.Tokens(access.Tokens)).ConfigureAwait(false);
        });

    private static Command Revoke()
    {
        var id = new Argument<string>("id") { Description = "The token's id, as 'skv token list' shows it." };
        var older = new Option<bool>("--and-older")
        {
            Description = "Also revoke every token that expired no later than this one, which must have expired.",
        };
        return AccessCall.Define(
            new Command("revoke", "Revoke an API token.") { id, older },
            call => call.ChangeAsync(
                AuthRoutes.RevokeToken,
                new ApiTokenIdDocument { Id = call.Value(id), AndOlder = call.Value(older) ? true : null },
                call.Value(older) ? "Revoked the token and the older ones." : "Revoked the token."));
    }
}

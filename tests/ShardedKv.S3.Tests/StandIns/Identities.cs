using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Xml.Linq;
using Amazon;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace ShardedKv.S3.Tests;

/// <summary>Issues credentials for an hour, as STS and single sign-on do, and refuses requests with others.</summary>
/// <remarks>It looks at the access key of a request, and does not check the signature.</remarks>
internal sealed class Identities
{
    public const string UserKey = "user-key";
    public const string Role = "arn:aws:iam::111122223333:role/backups";

    private readonly Dictionary<string, DateTimeOffset> _expiries = new() { [UserKey] = DateTimeOffset.MaxValue };
    private TimeSpan _ahead;

    /// <summary>The access key of the last request that S3 has accepted. Its name tells how it was issued.</summary>
    public string? LastKey { get; private set; }

    /// <summary>The one token that is valid as a web identity, or as a single sign-on.</summary>
    public string Token { get; set; } = "first-token";

    public bool RefreshesSignOns { get; set; } = true;

    private DateTimeOffset Now => DateTimeOffset.UtcNow + _ahead;

    /// <summary>Moves this clock and the SDK's.</summary>
    public void Pass(TimeSpan time) => AWSConfigs.ManualClockCorrection = _ahead += time;

    /// <summary>Leaves the file that <c>aws sso login</c> would.</summary>
    [SuppressMessage("Security", "CA5350", Justification = "The SDK names the file by its SHA-1.")]
    public void SignOn() => File.WriteAllText(
        $"{SdkEnvironment.Home}/.aws/sso/cache/{Convert.ToHexStringLower(SHA1.HashData("company"u8))}.json",
        JsonSerializer.Serialize(new
        {
            startUrl = "https://127.0.0.1/start",
            region = "eu-west-1",
            accessToken = Token,
            expiresAt = $"{Now.AddHours(1):s}Z",
            refreshToken = "refresh-token",
            clientId = "client",
            clientSecret = "secret",
            registrationExpiresAt = $"{Now.AddDays(90):s}Z",
        }));

    /// <returns>Null for a request to S3 that has valid credentials.</returns>
    public Answer? AnswerTo(HttpRequest request, byte[] body) => request.Path.Value switch
    {
        "/" => AssumeRole(request, Encoding.UTF8.GetString(body)),
        "/token" => RefreshSignOn(),
        "/federation/credentials" => RoleOfSignOn(request),
        _ => Admit(KeyOf(request)),
    };

    private static string KeyOf(HttpRequest request) =>
        $"{request.Headers.Authorization}".Split('=', '/').ElementAtOrDefault(1) ?? "";

    private Answer? Admit(string key)
    {
        if (!_expiries.TryGetValue(key, out var expiry))
        {
            return Answer.Error(403, "InvalidAccessKeyId", "The access key is not known.");
        }

        LastKey = key;
        return expiry > Now ? null : Answer.Error(400, "ExpiredToken", "The token has expired.");
    }

    private Answer AssumeRole(HttpRequest request, string form)
    {
        var fields = QueryHelpers.ParseQuery(form);
        var action = $"{fields["Action"]}";
        var isKnown = action == "AssumeRole" ? KeyOf(request) == UserKey : fields["WebIdentityToken"] == Token;
        if (isKnown && fields["RoleArn"] == Role)
        {
            return Answer.Xml($"{action}Response", new XElement($"{action}Result", Credentials(action)));
        }

        var error = new XElement(
            "Error", new XElement("Code", "AccessDenied"), new XElement("Message", "These credentials lack the role."));
        return Answer.Xml("ErrorResponse", error) with { Status = 403 };
    }

    private Answer RefreshSignOn() => RefreshesSignOns
        ? Answer.Json(200, new { accessToken = Token, expiresIn = 3600, refreshToken = "refresh-token" })
        : Answer.Json(400, new { error = "invalid_grant" }, ("x-amzn-ErrorType", "InvalidGrantException"));

    private Answer RoleOfSignOn(HttpRequest request)
    {
        if (request.Headers["x-amz-sso_bearer_token"] != Token)
        {
            return Answer.Json(401, new { message = "No such session" }, ("x-amzn-ErrorType", "UnauthorizedException"));
        }

        var key = Issue("SignOn");
        var expiration = _expiries[key].ToUnixTimeMilliseconds();
        var roleCredentials = new { accessKeyId = key, secretAccessKey = "secret", sessionToken = "token", expiration };
        return Answer.Json(200, new { roleCredentials });
    }

    private XElement Credentials(string kind)
    {
        var key = Issue(kind);
        return new XElement(
            "Credentials",
            new XElement("AccessKeyId", key),
            new XElement("SecretAccessKey", "secret"),
            new XElement("SessionToken", "token"),
            new XElement("Expiration", $"{_expiries[key]:s}Z"));
    }

    private string Issue(string kind)
    {
        var key = $"{kind}-{_expiries.Count}";
        _expiries[key] = Now.AddHours(1);
        return key;
    }
}

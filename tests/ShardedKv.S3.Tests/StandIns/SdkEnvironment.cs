using System.Net;
using Amazon;

namespace ShardedKv.S3.Tests;

/// <summary>Keeps the AWS SDK away from the real services, and from the settings of whoever runs the tests.</summary>
internal static class SdkEnvironment
{
    /// <summary>The SDK remembers where its files are, so there is one home for the whole process.</summary>
    public static string Home { get; } = CreateHome();

    /// <summary>Leaves the SDK without credentials, and with one address for all services.</summary>
    public static void Reset(string endpoint)
    {
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(name =>
            name.StartsWith("AWS_", StringComparison.Ordinal)
            || name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)))
        {
            Set(name, null);
        }

        foreach (var service in new[] { "", "_S3", "_STS", "_SSO", "_SSO_OIDC" })
        {
            Set($"AWS_ENDPOINT_URL{service}", endpoint);
        }

        Set("HOME", Home);
        Set("AWS_EC2_METADATA_DISABLED", "true");
        Set("AWS_REGION", "eu-west-1");
        Set("AWS_MAX_ATTEMPTS", "1");

        // A change of this variable makes the SDK forget the credentials of the previous test.
        Set("AWS_SESSION_TOKEN", Guid.NewGuid().ToString());
        AWSConfigs.ManualClockCorrection = TimeSpan.Zero;

        // .NET refuses this scheme, so a request to another machine would fail before it opens a connection.
        HttpClient.DefaultProxy = new WebProxy(new Uri("forbidden://127.0.0.1:1"), BypassOnLocal: true);
    }

    public static void Set(string name, string? value) => Environment.SetEnvironmentVariable(name, value);

    private static string CreateHome()
    {
        var home = Directory.CreateTempSubdirectory("skv-aws-").FullName;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Directory.Delete(home, recursive: true);
        Directory.CreateDirectory(Path.Combine(home, ".aws", "sso", "cache"));
        File.WriteAllText(Path.Combine(home, ".aws", "config"), $"""
            [profile user]
            aws_access_key_id = {Identities.UserKey}
            aws_secret_access_key = secret

            [profile role]
            role_arn = {Identities.Role}
            source_profile = user

            [profile forbidden-role]
            role_arn = {Identities.Role}-of-others
            source_profile = user

            [profile sso]
            sso_session = company
            sso_account_id = 111122223333
            sso_role_name = backups

            [sso-session company]
            sso_start_url = https://127.0.0.1/start
            sso_region = eu-west-1

            """);
        return home;
    }
}

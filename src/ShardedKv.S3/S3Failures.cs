using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.SSO.Model;

namespace ShardedKv.S3;

/// <summary>Says why a call has failed. Advice is added to the SDK's reason, and never replaces it.</summary>
internal static class S3Failures
{
    public static string ReasonOf(Exception failure)
    {
        var reason = "";
        string? advice = null;

        // The SDK wraps the failures of other services in messages like "Error calling AssumeRole".
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            advice ??= AdviceOn(cause);
            var message = MessageOf(cause);
            if (!reason.Contains(message, StringComparison.Ordinal))
            {
                reason += reason.Length == 0 ? message : $": {message}";
            }
        }

        return advice is null ? reason : $"{advice}. The cause is: {reason}";
    }

    private static string MessageOf(Exception cause)
    {
        // This is the SDK's empty shell around an HTTP response, whose content the outer exception has.
        if (cause is Amazon.Runtime.Internal.HttpErrorResponseException)
        {
            return "";
        }

        var lines = cause.Message.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        var message = string.Join(' ', lines).TrimEnd('.');
        return cause is AmazonServiceException { ErrorCode: { Length: > 0 } code } ? $"{message} ({code})" : message;
    }

    private static string? AdviceOn(Exception cause) => cause switch
    {
        AmazonS3Exception { ErrorCode: "NoSuchBucket" } => "the bucket does not exist",
        AmazonS3Exception { StatusCode: HttpStatusCode.MovedPermanently } =>
            "the bucket is in another region; name it with region=NAME in the URL",
        _ when Says(cause, "No RegionEndpoint") => "no region is set; add region=NAME to the URL, or set AWS_REGION",
        _ when Says(cause, "Failed to resolve AWS credentials") =>
            "no usable credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a role",
        _ when cause is UnauthorizedException || Says(cause, "SSO Token") =>
            "the single sign-on is missing or has expired; run 'aws sso login' as the user that runs this program",
        _ => null,
    };

    /// <summary>The SDK has one type for all failures that it finds by itself.</summary>
    private static bool Says(Exception cause, string words) =>
        cause is AmazonClientException && cause.Message.Contains(words, StringComparison.Ordinal);
}

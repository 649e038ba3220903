// A web application whose instances share logins, sessions, cached values and settings through the store:
//
//   dotnet run --project tests/samples/WebFarm -- --urls http://127.0.0.1:5001 --store http://127.0.0.1:8080
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using ShardedKv;
using ShardedKv.Client;

var builder = WebApplication.CreateBuilder(args);
var nodes = (builder.Configuration["store"] ?? "http://127.0.0.1:8080").Split(',').Select(node => new Uri(node));
builder.Services.AddShardedKvClient(new KvClientOptions([.. nodes]));
builder.Services.AddShardedKvCache(timeout: TimeSpan.FromSeconds(30)).AddSession().AddHybridCache();
builder.Services.AddDataProtection().SetApplicationName("web-farm").PersistKeysToShardedKv();
builder.Services.AddAuthentication(CookieAuthenticationDefaults.AuthenticationScheme).AddCookie();
builder.Services.AddHealthChecks().AddShardedKvClientCheck();

var app = builder.Build();
builder.Configuration.AddShardedKv(app.Services.GetRequiredService<KvStore>());
app.UseSession();
app.MapHealthChecks("/ready");

// A real application would check a password here.
app.MapPost("/login/{name}", (HttpContext context, string name) =>
    context.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, name)], "sample"))));

app.MapPost("/visit", async (HttpContext context) =>
{
    await context.Session.LoadAsync();
    var visits = (context.Session.GetInt32("visits") ?? 0) + 1;
    context.Session.SetInt32("visits", visits);
    await context.Session.CommitAsync();
    return $"visit {visits} of {context.User.Identity?.Name ?? "a stranger"}";
});

// The counter stands for an expensive computation, and shows how often it has run.
app.MapGet("/report/{name}", (HybridCache cache, KvStore store, string name) => cache.GetOrCreateAsync(
    name, async cancellation => $"report {await store.IncrementAsync("reports", cancellation)}"));

app.MapGet("/greeting", (IConfiguration settings) => settings["Shop:Greeting"] ?? "none");
app.Run();

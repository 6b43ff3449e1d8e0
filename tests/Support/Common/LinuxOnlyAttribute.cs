using System.Reflection;
using Xunit.v3;

namespace AspireElection.Tests;

/// <summary>Skips tests on operating systems other than Linux.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class LinuxOnlyAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        Assert.SkipUnless(
            OperatingSystem.IsLinux(), "The server tests control their processes with Linux signals and /proc.");
}

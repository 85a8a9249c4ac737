"""Creates instances, a user and a role in moto for clouds.sh. Prints the user's key and secret, and
the role's ARN."""

import json

import boto3

ec2, iam = (boto3.client(name, region_name="us-east-1") for name in ("ec2", "iam"))
vpc = ec2.create_vpc(CidrBlock="127.0.0.0/16")["Vpc"]["VpcId"]
subnet = ec2.create_subnet(VpcId=vpc, CidrBlock="127.0.1.0/24")["Subnet"]["SubnetId"]
for number, role in enumerate(["consul server"] * 4 + ["web"], 11):
    instance = ec2.run_instances(
        ImageId="ami-12345678", MinCount=1, MaxCount=1, SubnetId=subnet,
        PrivateIpAddress=f"127.0.1.{number}",
        TagSpecifications=[{"ResourceType": "instance", "Tags": [{"Key": "role", "Value": role}]}])
    if number == 14:
        ec2.stop_instances(InstanceIds=[instance["Instances"][0]["InstanceId"]])

policy = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": "ec2:DescribeInstances", "Resource": "*"}]})
iam.create_user(UserName="joiner")
iam.put_user_policy(UserName="joiner", PolicyName="find", PolicyDocument=policy)
key = iam.create_access_key(UserName="joiner")["AccessKey"]
arn = iam.create_role(RoleName="joiner", AssumeRolePolicyDocument="{}")["Role"]["Arn"]
print(key["AccessKeyId"], key["SecretAccessKey"], arn)
